import"./part-chunk-GCYGFQRI.js";import"./part-chunk-4FAIWJA3.js";
