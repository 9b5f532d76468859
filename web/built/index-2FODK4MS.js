import"./part-chunk-6PVWEPZW.js";import"./part-chunk-2B5P5IZF.js";import"./part-chunk-IOJIBTPB.js";
