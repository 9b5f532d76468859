import"./part-chunk-MGGZANA4.js";import"./part-chunk-L3UUBHPV.js";import"./part-chunk-J335ZGT5.js";
