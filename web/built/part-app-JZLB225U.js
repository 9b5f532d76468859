import{x as a}from"./part-chunk-R45UFVBD.js";import"./part-chunk-GCYGFQRI.js";import"./part-chunk-4FAIWJA3.js";export{a as App};
