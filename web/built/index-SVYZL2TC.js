import"./part-chunk-PMVJCPQW.js";import"./part-chunk-D2EOX3GO.js";
