import{t as a}from"./part-chunk-XGWPSCPG.js";import"./part-chunk-WV7FWVOW.js";import"./part-chunk-LB3QZB4T.js";import"./part-chunk-JLEDZKF2.js";import"./part-chunk-F6UQPGZO.js";export{a as App};
