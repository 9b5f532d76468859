import{w as a}from"./part-chunk-NTB732BZ.js";import"./part-chunk-S7DAL2SH.js";import"./part-chunk-QZEO35N6.js";export{a as App};
