import"./part-chunk-Z3KQYY4E.js";import"./part-chunk-L3UUBHPV.js";import"./part-chunk-J335ZGT5.js";
