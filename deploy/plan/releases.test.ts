import { expect, it } from "vitest";
import {
	addRelease,
	findLaterAdditions,
	findLeftUnchanged,
	formatReleases,
	isReleaseImageName,
	parseReleases,
	type Release,
	releaseImageName,
	undoReleases,
	withNewNames,
	withoutReleaseTags,
} from "./releases.ts";

/** Reads `web@m1=a db@m1=b`, which gives each service the ID of its image. */
function images(text: string) {
	const pairs = text.split(" ").map((word) => word.split("="));
	return Object.fromEntries(pairs.map(([key = "", id]) => [key, { Name: "shop", Id: `sha256:${id}` }]));
}

/** Reads releases such as `2: web=b, 1: web=a`. Each begins with its time. */
function history(text: string): Release[] {
	return (text === "" ? [] : text.split(", ")).map((each) => {
		const [Time = "", list = ""] = each.split(": ");
		return { Time, Author: `author ${Time}`, Images: images(list) };
	});
}

const release = (text: string) => history(text)[0] as Release;

it.each([
	["begins the history", "", "1: web=a", "1: web=a"],
	["keeps the images of other services", "1: web=a db=d", "2: web=b", "2: web=b db=d, 1: web=a db=d"],
	["keeps three releases", "3: web=c, 2: web=b, 1: web=a", "4: web=d", "4: web=d, 3: web=c, 2: web=b"],
	["adds none without a new image", "2: web=b, 1: web=a", "3: web=b db=d", "2: web=b db=d, 1: web=a"],
	[
		"keeps three releases of each machine, and no more",
		"4: web@m1=c web@m2=y, 3: web@m1=b web@m2=y, 2: web@m1=a web@m2=y, 1: web@m1=a web@m2=x",
		"5: web@m1=d",
		"5: web@m1=d web@m2=y, 4: web@m1=c web@m2=y, 3: web@m1=b web@m2=y, 1: web@m2=x",
	],
	[
		"keeps all images of a release that every machine can reach",
		"3: web@m1=b web@m2=y, 2: web@m1=b web@m2=x, 1: web@m1=a web@m2=x",
		"4: web@m2=z",
		"4: web@m1=b web@m2=z, 3: web@m1=b web@m2=y, 2: web@m1=b web@m2=x, 1: web@m1=a web@m2=x",
	],
	[
		"joins the release that it brings to another host",
		"2: web@m1=b web@m2=a, 1: web@m1=a web@m2=a",
		"3: web@m1=b web@m2=b",
		"3: web@m1=b web@m2=b, 1: web@m1=a web@m2=a",
	],
])("a deployment %s", (_, before, next, after) => {
	expect(addRelease(history(before), release(next))).toEqual(history(after));
});

it.each([
	["brings another image too", "2: web@m1=b web@m2=a db=d, 1: web@m1=a web@m2=a db=d", "3: web@m2=b db=e"],
	[
		"brings an image that the last release did not introduce",
		"2: web@m1=b web@m2=a db=e, 1: web@m1=b web@m2=a db=d",
		"3: web@m2=b",
	],
	["replaces an image that only the last release has", "2: web@m1=b web@m2=c, 1: web@m1=a web@m2=a", "3: web@m2=b"],
	["gives another service the same image", "2: web@m1=b job@m1=a, 1: web@m1=a job@m1=a", "3: job@m1=b"],
	["changes a host that the last release has added", "2: web@m1=b web@m2=a, 1: web@m1=a", "3: web@m2=b"],
])("the last release stays if a deployment %s", (_, before, next) => {
	expect(addRelease(history(before), release(next)).slice(1)).toEqual(history(before));
});

it("a removed service stays only in earlier releases", () => {
	const after = addRelease(history("1: web=a db=d"), release("2: web=b"), ["db"]);
	expect(after).toEqual(history("2: web=b, 1: web=a db=d"));
});

it("new settings mark the last release", () => {
	const after = addRelease(history("1: web=a"), { ...release("2: web=a"), HasNewSettings: true });
	expect(after).toEqual([{ ...release("1: web=a"), HasNewSettings: true }]);
});

it.each([
	["drops the release that it undoes", "3: web=c, 2: web=b, 1: web=a", 1, "web=b", "2: web=b, 1: web=a"],
	["drops all releases that it skips", "3: web=c, 2: web=b, 1: web=a", 2, "web=a", "1: web=a"],
	[
		"keeps the image of a service that stays",
		"2: web=b db=e, 1: web=a db=d",
		1,
		"web=a",
		"2: web=a db=e, 1: web=a db=d",
	],
	["keeps that image once", "3: web=c db=e, 2: web=b db=e, 1: web=a db=d", 2, "web=a", "2: web=a db=e, 1: web=a db=d"],
	["tells releases of the same second apart", "1: web=b, 1: web=a", 1, "web=a", "1: web=a"],
	["tells releases with the same images apart", "3: web=a, 2: web=b, 1: web=a", 2, "web=a", "1: web=a"],
	[
		"keeps the releases of another machine",
		"2: web@m1=a web@m2=y, 1: web@m2=x",
		1,
		"web@m2=x",
		"2: web@m1=a web@m2=x, 1: web@m2=x",
	],
	["leaves its target unchanged", "2: web=b, 1: web=a", 1, "web=a db=d", "1: web=a"],
])("a rollback %s", (_, before, index, restored, after) => {
	const releases = history(before);
	expect(undoReleases(releases, releases[index] as Release, images(restored))).toEqual(history(after));
});

it("a later host conflicts with a rollback only if it would keep another image of the same service", () => {
	const current = images("web@m1=b web@m2=b web@m3=a we@m1=c db@m1=e db@m2=e");
	expect(findLaterAdditions(current, release("1: web@m1=a db@m1=d"), ["web@m1"])).toEqual({
		conflicting: ["web@m2"],
		unaffected: ["web@m3", "we@m1", "db@m2"],
	});
});

it.each([
	["has its own build of some version", "web@m1=b web@m2=y", "1: web@m1=b web@m2=x", ["web@m1"]],
	["already has the older image", "web@m1=a web@m2=b", "1: web@m1=a web@m2=a", []],
	["changes too", "web@m1=b web@m2=y", "1: web@m1=a web@m2=x", []],
	["runs another service", "db@m1=d web@m2=y", "1: db@m1=d web@m2=x", []],
	["is not in the release", "web@m1=b web@m2=y", "1: web@m2=x", []],
])("a rollback leaves these behind if m1 %s", (_, current, target, expected) => {
	expect(findLeftUnchanged(images(current), release(target))).toEqual(expected);
});

it("a renamed service keeps its history", () => {
	expect(withNewNames(history("1: web=a db=d"), new Map([["web", "app"]]))).toEqual(history("1: app=a db=d"));
});

it("reads the history that it has written", () => {
	const releases = [{ ...release("2: web=b0"), HasNewSettings: true as const }, release("1: web=a0")];
	expect(parseReleases(formatReleases(releases))).toEqual(releases);
});

it.each(["", "{}", '{"Releases":{}}', '{"Releases":[null,{"Time":"1"},{"Author":"ann"}]}'])(
	"finds no release in %j",
	(text) => expect(parseReleases(text)).toEqual([]),
);

it.each([
	{ Id: "sha256:a" },
	...["shop:2", "evil/sha256:a", "sha256:a/evil", "sha256:"].map((Id) => ({ Name: "shop", Id })),
])("never returns to the image %j", (web) => {
	const text = JSON.stringify({ Releases: [{ Time: "1", Author: "", Images: { web }, HasNewSettings: "no" }] });
	expect(parseReleases(text)).toEqual([{ Time: "1", Author: "", Images: {} }]);
});

const tag = "disco-release/shop:0123456789ab.store";

it("tags an image with its ID and its project, within Docker's limit", () => {
	const image = { Name: "acme/shop:2", Id: "sha256:0123456789abcdef" };
	expect(releaseImageName("store", image)).toBe(tag);
	expect(releaseImageName("store", { ...image, Name: "" })).toBe(tag.replace("shop", "image"));
	expect(releaseImageName("p".repeat(200), image).split(":")[1]).toHaveLength(128);
	expect(withoutReleaseTags(`${tag} and ${tag}`)).toBe("shop@0123456789ab and shop@0123456789ab");
});

it.each([
	[tag, true],
	[`${tag}-2`, false],
	[tag.replace(".store", ".old.store"), false],
	[`registry.example.com/${tag}`, false],
	["acme/shop:0123456789ab.store", false],
	["disco-release/shop:2.store", false],
])("the project may remove the tag %s: %s", (name, expected) => {
	expect(isReleaseImageName("store", name)).toBe(expected);
});
