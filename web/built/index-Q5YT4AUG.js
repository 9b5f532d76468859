import"./part-chunk-7LHMU4GW.js";import"./part-chunk-Q7T2MKSN.js";
