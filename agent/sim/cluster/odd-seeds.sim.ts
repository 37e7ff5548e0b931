import { it } from "vitest";
import { seedsTimeoutMs } from "../timeout.ts";
import { runSeeds } from "./seeds.ts";

it("five servers lose nothing and agree in everything (odd seeds)", { timeout: seedsTimeoutMs }, () => runSeeds(1));
