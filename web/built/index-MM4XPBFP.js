import"./part-chunk-ECW33FIA.js";import"./part-chunk-6OPJ333X.js";
