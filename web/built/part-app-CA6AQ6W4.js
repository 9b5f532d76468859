import{t as a}from"./part-chunk-KBHWBRBV.js";import"./part-chunk-2LVL5JEW.js";import"./part-chunk-IWNGRJVK.js";import"./part-chunk-W3ZH7PPC.js";import"./part-chunk-5OKSUXVS.js";export{a as App};
