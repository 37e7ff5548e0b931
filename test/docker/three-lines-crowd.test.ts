import { testThreeLines } from "./three-lines-crowd.ts";

testThreeLines({ replacements: 3, services: 1, restarts: 1 });
