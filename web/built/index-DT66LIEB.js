import"./part-chunk-OSUO6QJ5.js";import"./part-chunk-5NCGDE7V.js";import"./part-chunk-ASSSXSR5.js";
