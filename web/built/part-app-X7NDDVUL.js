import{w as a}from"./part-chunk-K25VCKYC.js";import"./part-chunk-PMVJCPQW.js";import"./part-chunk-D2EOX3GO.js";export{a as App};
