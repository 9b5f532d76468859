import"./part-chunk-S7DAL2SH.js";import"./part-chunk-QZEO35N6.js";
