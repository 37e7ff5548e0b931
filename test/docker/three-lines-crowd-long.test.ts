import { testThreeLines } from "./three-lines-crowd.ts";

testThreeLines({ replacements: 20, services: 5, restarts: 10 });
