import"./part-chunk-A7HUYRVA.js";import"./part-chunk-YRXARDYG.js";import"./part-chunk-LZ4DR4AD.js";
