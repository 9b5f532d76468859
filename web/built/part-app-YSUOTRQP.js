import{w as a}from"./part-chunk-HU6DBAGM.js";import"./part-chunk-GMUBCMZ2.js";import"./part-chunk-F3GD2VRB.js";export{a as App};
