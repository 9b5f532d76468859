import"./part-chunk-PYEGQWCC.js";import"./part-chunk-2B5P5IZF.js";import"./part-chunk-IOJIBTPB.js";
