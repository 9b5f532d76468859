import"./part-chunk-WGIJV7PE.js";import"./part-chunk-SMPFUFYD.js";
