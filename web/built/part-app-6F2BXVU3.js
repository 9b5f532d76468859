import{w as a}from"./part-chunk-M4EBSOWZ.js";import"./part-chunk-PHZCQ3B3.js";import"./part-chunk-6IAJIOVO.js";export{a as App};
