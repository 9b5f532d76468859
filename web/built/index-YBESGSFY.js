import"./part-chunk-6LW3VGQ7.js";import"./part-chunk-W3ZH7PPC.js";import"./part-chunk-5OKSUXVS.js";
