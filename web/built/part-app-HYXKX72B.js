import{x as a}from"./part-chunk-TPEJ7MS6.js";import"./part-chunk-GVFUWHFT.js";import"./part-chunk-SMPFUFYD.js";export{a as App};
