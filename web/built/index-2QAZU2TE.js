import"./part-chunk-JTLSQ3QJ.js";import"./part-chunk-YRXARDYG.js";import"./part-chunk-LZ4DR4AD.js";
