import{w as a}from"./part-chunk-VEQUDOHC.js";import"./part-chunk-62CUAOZH.js";import"./part-chunk-IZMI6T4Y.js";export{a as App};
