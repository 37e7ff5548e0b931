import { expect, test } from "vitest";
import { chooseRelease, findNamedRelease } from "./rollback-target.ts";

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

test("a rollback does not run older images if only settings have changed", async () => {
	const images = (Id: string) => ({ "m1/web": { Id, Name: "web" } });
	const releases = [
		{ Time: "2", Images: images("b"), HasNewSettings: true },
		{ Time: "1", Images: images("a") },
	];
	const session = { project: { services: [] }, hosts: [], journal: { pending: {} }, userOptions: { services: [] } };
	await expect(chooseRelease(releases as never, undefined, images("b") as never, session as never)).rejects.toThrow(
		"changed only settings",
	);
});
