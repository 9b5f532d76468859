import{t as a}from"./part-chunk-HGT5IFZT.js";import"./part-chunk-Z3KQYY4E.js";import"./part-chunk-XEURERL2.js";import"./part-chunk-L3UUBHPV.js";import"./part-chunk-J335ZGT5.js";export{a as App};
