import { expect, it } from "vitest";
import { changedMounts, findMovedVolume, writablePaths } from "./mounts.ts";

const volume = { type: "volume", source: "db", target: "/data" };
const versions = (definition: object, Mounts: object[] = []) =>
	({ service: { definition }, containers: [{ Mounts, Config: {} }] }) as never;

it.each([
	[{ volumes: [volume] }, [], ["/data"]],
	[{ volumes: [{ ...volume, read_only: true }] }, [], []],
	[{ volumes_from: ["db", "assets:ro"] }, [], ["the volumes of db"]],
	[{}, [{ Type: "bind", RW: true, Destination: "/old" }], ["/old"]],
])("%j after a container with %j may store data in %j", (definition, mounts, paths) => {
	expect(writablePaths(versions(definition, mounts))).toEqual(paths);
});

it.each(["volume", "bind"])("a new mount of the type %s is a change", (type) => {
	expect(changedMounts(versions({ volumes: [{ ...volume, type }] }))).toEqual(["/data"]);
});

it.each([
	[["/db"], "/db/data", "from /db/data to /db"],
	[["/db/data/18"], "/db/data", "from /db/data to /db/data/18"],
	[["/srv"], "/db/data", "from /db/data to /srv"],
	[["/db/data/"], "/db/data", undefined],
	[["/db/data", "/cache"], "/db/data", undefined],
	[[], "/db/data", undefined],
	[["/db"], "/db", undefined],
])("an image with the volumes %j and a mount at %s has moved its volume: %s", (paths, target, move) => {
	const service = { definition: { volumes: [{ ...volume, target }] } };
	const image = { Config: { Volumes: Object.fromEntries(paths.map((path) => [path, {}])) } };
	const Mounts = [{ Type: "volume", RW: true, Destination: "/db/data" }];
	const containers = [{ Config: { Volumes: { "/db/data": {} } }, Mounts }];

	expect(findMovedVolume({ service, image, containers } as never)).toBe(move);
});
