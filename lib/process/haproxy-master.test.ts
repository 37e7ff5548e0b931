import { expect, it } from "vitest";
import { reloadCounts } from "./haproxy-master.ts";

it.each([
	["1162            master          5 [failed: 2]   0d00h02m07s     2.6.12", { reloads: 5, failed: 2 }],
	["1162            master          0               5               0d00h02m07s     2.4.0", { reloads: 5, failed: 0 }],
	["", undefined],
])("reads the counts of %j", (line, counts) => {
	expect(reloadCounts(`#<PID> <type> <reloads>\n${line}\n# workers\n1271 worker 0 0d00h00m00s\n`)).toEqual(counts);
});
