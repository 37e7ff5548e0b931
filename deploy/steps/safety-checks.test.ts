import { expect, it } from "vitest";
import type { Session } from "../session.ts";
import { rejectUnsafePlan } from "./safety-checks.ts";
import type { Target } from "./target.ts";

const disco = { Id: "disco" };
const withMount = (source: string) => ({ definition: { volumes: [{ type: "bind", source, target: "/data" }] } });

const running = { State: { Status: "running" }, Image: "gone" };

const converting = {
	...running,
	Name: "shop-db-1",
	Image: "present",
	RestartCount: 0,
	Config: { Labels: { "com.docker.compose.service": "db" } },
	HostConfig: { NetworkMode: "container:vpn" },
};
const sidecar = { ...converting, Name: "shop-sidecar-1" };

/** Checks an update after a harmless one, on a host that has only the path and the image `present`. */
function check(change: object, allowsNewMounts = false) {
	const engine = {
		lacksPath: async (path: string) => path !== "present",
		image: async (id: string) => (id === "present" ? {} : undefined),
	};
	const host = { disco, engine, node: "m1", containers: async () => [converting] };
	const lists = { obsolete: [], movedData: [], containers: [], previous: [], networkUsers: [] };
	const harmless = { action: "stop-first", service: { definition: {} }, host, ...lists };
	const targets: unknown = [harmless, { ...harmless, ...change }];
	const session: unknown = {
		journal: { converting: new Set(["db@m1"]) },
		userOptions: { allowsNewMounts },
		existsLocally: (path: string) => path === "/local",
	};
	return rejectUnsafePlan(targets as Target[], session as Session);
}

it.each([
	["would lose access to its data", { movedData: ["/data"] }],
	["may start without its data, because its new image moves its VOLUME", { movedVolume: "from /db/data to /db" }],
	["mounts /local", { service: withMount("/local") }],
	["mounts /local", { service: withMount("/local"), action: "start-first" }],
	["mounts /remote", { service: withMount("/remote"), containers: [{ Mounts: [{ Destination: "/data" }] }] }],
])("refuses without -allow-new-mounts: %s", async (reason, change) => {
	await expect(check(change)).rejects.toThrow(reason);
	await expect(check(change, true)).resolves.toBeUndefined();
});

it.each([
	["its own container", { obsolete: [disco] }],
	["may still be converting", { networkUsers: [converting] }],
	["its image no longer exists", { networkUsers: [{ ...sidecar, Image: "gone" }] }],
	["would write to", { writeConflict: "a volume of db" }],
	["could not be rolled back", { previous: [{ ...running, Image: "present" }, running] }],
	["could not be rolled back", { previous: [running], service: { definition: {}, failureAction: "rollback" } }],
])("always refuses: %s", async (reason, change) => {
	await expect(check(change, true)).rejects.toThrow(reason);
});

const mounted = [{ Mounts: [{ Destination: "/data" }] }];

it.each([
	["another container is replaced", { obsolete: [{ Id: "web" }] }],
	["disco runs outside of Docker", { obsolete: [disco], host: {} }],
	["a service with a missing path does not change", { service: withMount("/local"), action: "none" }],
	["a missing path never had files", { service: withMount("/remote") }],
	["the host has the path", { service: withMount("present"), containers: mounted }],
	["the mount is a volume", { service: { definition: { volumes: [{ type: "volume", source: "/local" }] } } }],
	["a container in its network can move", { networkUsers: [sidecar] }],
	["the previous image exists", { previous: [{ ...running, Image: "present" }] }],
	["only a stopped container has lost its image", { previous: [{ ...running, State: { Status: "exited" } }] }],
	["the previous container keeps running", { previous: [running], action: "start-first" }],
	["a failure only pauses", { previous: [running], service: { definition: {}, failureAction: "pause" } }],
	["a database keeps its new image anyway", { previous: [running], dataPath: "/data", hasNewImage: true }],
])("accepts a plan if %s", async (_, change) => {
	await expect(check(change)).resolves.toBeUndefined();
});
