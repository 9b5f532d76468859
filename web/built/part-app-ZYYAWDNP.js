import{t as a}from"./part-chunk-QEJBCM2X.js";import"./part-chunk-MGGZANA4.js";import"./part-chunk-XEURERL2.js";import"./part-chunk-L3UUBHPV.js";import"./part-chunk-J335ZGT5.js";export{a as App};
