import"./part-chunk-PBJWP2UZ.js";import"./part-chunk-FZUETJRC.js";import"./part-chunk-RKNYBDP2.js";
