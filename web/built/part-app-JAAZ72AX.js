import{w as a}from"./part-chunk-QFRL6A2F.js";import"./part-chunk-ECW33FIA.js";import"./part-chunk-6OPJ333X.js";export{a as App};
