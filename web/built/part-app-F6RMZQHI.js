import{x as a}from"./part-chunk-3GZJSSLT.js";import"./part-chunk-7LHMU4GW.js";import"./part-chunk-Q7T2MKSN.js";export{a as App};
