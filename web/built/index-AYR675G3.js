import"./part-chunk-PHZCQ3B3.js";import"./part-chunk-6IAJIOVO.js";
