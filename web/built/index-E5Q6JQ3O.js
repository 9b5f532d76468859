import"./part-chunk-GMUBCMZ2.js";import"./part-chunk-F3GD2VRB.js";
