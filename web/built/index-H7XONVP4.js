import"./part-chunk-GVFUWHFT.js";import"./part-chunk-SMPFUFYD.js";
