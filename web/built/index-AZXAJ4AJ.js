import"./part-chunk-LMVRYMA5.js";import"./part-chunk-TBK4KZTK.js";import"./part-chunk-2DUWVUNF.js";
