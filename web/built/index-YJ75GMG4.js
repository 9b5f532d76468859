import"./part-chunk-KHJV7TUF.js";import"./part-chunk-NGQUIZR4.js";import"./part-chunk-YOCX4KFE.js";
