import"./part-chunk-5A7EKF4W.js";import"./part-chunk-4SZQOODT.js";import"./part-chunk-YOCX4KFE.js";
