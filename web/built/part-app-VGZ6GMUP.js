import{x as a}from"./part-chunk-DRSCXKY2.js";import"./part-chunk-CLAK23MU.js";import"./part-chunk-SMPFUFYD.js";export{a as App};
