import { expect, test } from "vitest";
import { routeKeys } from "../../protocol/routes/index.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import { parseOwner } from "./owner-records.ts";
import { readSavedRoutes } from "./saved.ts";

test.each(["{", '{"Address": "http://a.test"}', '{"Service": "a", "Address": "://"}'])(
	"the record %s owns nothing",
	(text) => {
		const pair = { Key: `${routeKeys.owners}a.test`, Value: Buffer.from(text).toString("base64") };
		expect(parseOwner(pair as never)).toBeUndefined();
	},
);

test("saved routes of an unknown format are not served", async () => {
	const dir = scratchDir({ routes: '{"format": 999, "instances": []}' });
	await expect(readSavedRoutes(dir.path("routes"))).rejects.toThrow("unknown file format");
});
