import"./part-chunk-NKHVKFKJ.js";import"./part-chunk-H3L77XRI.js";import"./part-chunk-VN6MBKKW.js";
