import"./part-chunk-62CUAOZH.js";import"./part-chunk-IZMI6T4Y.js";
