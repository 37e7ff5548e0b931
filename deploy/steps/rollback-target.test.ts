import { expect, test } from "vitest";
import { findNamedRelease } from "./rollback-target.ts";

test("a rollback needs a recorded release with another image", () => {
	const release = { Time: "t", Images: {} };
	const find = (releaseTime: string) => () =>
		findNamedRelease([release] as never, {}, {
			project: {},
			journal: { pending: {} },
			userOptions: { releaseTime },
		} as never);
	expect(find("other")).toThrow("no release from");
	expect(find("t")).toThrow("no other image");
});
