import{t as a}from"./part-chunk-CY7MFM53.js";import"./part-chunk-6LW3VGQ7.js";import"./part-chunk-IWNGRJVK.js";import"./part-chunk-W3ZH7PPC.js";import"./part-chunk-5OKSUXVS.js";export{a as App};
