import{t as a}from"./part-chunk-6EMR7ULS.js";import"./part-chunk-5A7EKF4W.js";import"./part-chunk-NYY3S666.js";import"./part-chunk-4SZQOODT.js";import"./part-chunk-YOCX4KFE.js";export{a as App};
