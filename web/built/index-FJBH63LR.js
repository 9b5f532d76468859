import"./part-chunk-WV7FWVOW.js";import"./part-chunk-JLEDZKF2.js";import"./part-chunk-F6UQPGZO.js";
