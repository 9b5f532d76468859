import"./part-chunk-J2HORMSF.js";import"./part-chunk-3VHFHHL7.js";
