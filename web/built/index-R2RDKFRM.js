import"./part-chunk-CLAK23MU.js";import"./part-chunk-SMPFUFYD.js";
