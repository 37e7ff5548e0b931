import { expect, it } from "vitest";
import type { Session } from "../session.ts";
import { rejectUnsafePlan } from "./safety-checks.ts";
import type { Target } from "./target.ts";

const disco = { Id: "disco" };
const withMount = (source: string) => ({ definition: { volumes: [{ type: "bind", source, target: "/data" }] } });

/** Checks an update on a host that has no paths and no images. */
function check(change: object, allowsNewMounts = false) {
	const host = { disco, engine: { lacksPath: async () => true, image: async () => undefined } };
	const lists = { obsolete: [], movedData: [], containers: [], previous: [] };
	const target: unknown = { action: "stop-first", service: { definition: {} }, host, ...lists, ...change };
	const session: unknown = { userOptions: { allowsNewMounts }, existsLocally: (path: string) => path === "/local" };
	return rejectUnsafePlan([target as Target], session as Session);
}

it.each([
	["would lose access to its data", { movedData: ["/data"] }],
	["may start without its data, because its new image moves its VOLUME", { movedVolume: "from /db/data to /db" }],
	["mounts /local", { service: withMount("/local") }],
	["mounts /remote", { service: withMount("/remote"), containers: [{ Mounts: [{ Destination: "/data" }] }] }],
])("refuses without -allow-new-mounts: %s", async (reason, change) => {
	await expect(check(change)).rejects.toThrow(reason);
	await expect(check(change, true)).resolves.toBeUndefined();
});

it.each([
	["its own container", { obsolete: [disco] }],
	["would write to", { writeConflict: "a volume of db" }],
	["could not be rolled back", { previous: [{ State: { Status: "running", Running: true } }] }],
])("always refuses: %s", async (reason, change) => {
	await expect(check(change, true)).rejects.toThrow(reason);
});
