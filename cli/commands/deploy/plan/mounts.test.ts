import { expect, it } from "vitest";
import { changedMounts, writablePaths } from "./mounts.ts";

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
