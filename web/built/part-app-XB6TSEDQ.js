import{x as a}from"./part-chunk-KVT37LQU.js";import"./part-chunk-WGIJV7PE.js";import"./part-chunk-SMPFUFYD.js";export{a as App};
