import"./part-chunk-2LVL5JEW.js";import"./part-chunk-W3ZH7PPC.js";import"./part-chunk-5OKSUXVS.js";
