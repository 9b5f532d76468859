import{w as a}from"./part-chunk-BLOJTYN2.js";import"./part-chunk-J2HORMSF.js";import"./part-chunk-3VHFHHL7.js";export{a as App};
