import"./part-chunk-HJC4IGL4.js";import"./part-chunk-RKDGWBY4.js";import"./part-chunk-VTTEQHQP.js";
