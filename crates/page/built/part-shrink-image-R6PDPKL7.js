import{A as c,B as d,y as a,z as b}from"./part-chunk-HMT7LSW7.js";import"./part-chunk-AM6SJS22.js";export{d as drawRegion,a as readImage,c as shrinkEmoji,b as shrinkPhoto};
