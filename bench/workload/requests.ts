import {
	call,
	instancesPerService,
	keyName,
	registrationTemplate,
	type Size,
	type Target,
	touchAllServices,
} from "./data.ts";

/** A kind of request. The requests are numbered, and consecutive numbers ask for different things. */
export interface Requests {
	readonly name: string;
	readonly label: string;
	/** Returns the body of a Lua function that returns the method, the path and the body of request `n`. */
	readonly lua: (size: Size) => string;
	/** A response that contains the data is larger than this, including headers. An empty response is smaller. */
	readonly answerBytesMin: number;
	/** Runs before each round, and is not measured. */
	readonly prepare?: (target: Target) => Promise<void>;
	/** Returns the number of requests after which a round ends early. */
	readonly countMax?: (size: Size) => number;
	/** Returns whether request `n` gets the expected data, or whether its write is stored. */
	isReal(target: Target, n: number): Promise<boolean>;
}

/** A prime number, so that the steps reach every key and service in a scattered order. */
const stride = 7_919;

const luaKeyName = (number: string) => `"app/" .. (${number}) % 1000 .. "/key-" .. (${number})`;

const key: Requests = {
	name: "key",
	label: "GET of another key",
	lua: ({ keyCount }) => `local key = n * ${stride} % ${keyCount}
		return "GET", "/v1/kv/" .. ${luaKeyName("key")}`,
	answerBytesMin: 400,
	isReal: async (target, n) => Buffer.from(await storedValue(target, n * stride), "base64").length === 100,
};

const health: Requests = {
	name: "health",
	label: "health of another service",
	lua: ({ serviceCount }) => `return "GET", "/v1/health/service/svc-" .. n * ${stride} % ${serviceCount} .. "?passing"`,
	answerBytesMin: 3_400,
	isReal: async (target, n) => (await instances(target, n, "")).length === instancesPerService,
};

/** No response comes from a cache, because every service changes before a round and is read at most once in it. */
const firstHealth: Requests = {
	...health,
	name: "health-first",
	label: "health of a service, first read after a change",
	prepare: touchAllServices,
	countMax: ({ serviceCount }) => serviceCount,
};

/** Filters out one of the five instances. The port matches no instance; it only makes each expression unique. */
const filterQuery = (zone: string, port: string) =>
	`&filter=Service.Meta.zone+!%3D+%22zone-${zone}%22+and+Service.Port+!%3D+${port}`;

const filter: Requests = {
	name: "filter",
	label: "the same with another `?filter=`",
	lua: ({
		serviceCount,
	}) => `return "GET", "/v1/health/service/svc-" .. n * ${stride} % ${serviceCount} .. "?passing" ..
		"${filterQuery(`" .. n % ${instancesPerService} .. "`, '" .. 100000 + n .. "')}"`,
	answerBytesMin: 2_800,
	async isReal(target, n) {
		const zone = n % instancesPerService;
		const found = await instances(target, n, filterQuery(String(zone), String(100_000 + n)));
		return found.length === instancesPerService - 1 && found.every(({ Service }) => !Service.ID.endsWith(`-${zone}`));
	},
};

/** Digits are valid base64, so each value begins with the number of its request and differs from the stored one. */
const valueDigits = 12;
const valueEnd = Buffer.alloc(91, "x").toString("base64");

const transaction: Requests = {
	name: "txn",
	label: "transaction of 64 writes",
	lua: ({ keyCount }) => `local value = string.format("%0${valueDigits}d", n) .. "${valueEnd}"
		local operations = {}
		for at = 1, 64 do
			local key = (n * 64 + at) % ${keyCount}
			operations[at] = '{"KV":{"Verb":"set","Key":"' .. ${luaKeyName("key")} .. '","Value":"' .. value .. '"}}'
		end
		return "PUT", "/v1/txn", "[" .. table.concat(operations, ",") .. "]"`,
	answerBytesMin: 64 * 80,
	// A later request may have written the key again.
	isReal: async (target, n) => Number((await storedValue(target, n * 64 + 1)).slice(0, valueDigits)) >= n,
};

/**
 * Registrations skip the last instance of each service, which `whileCatalogChanges` uses. Each pass over the other
 * instances sets the next port.
 */
const registered = (serviceCount: number) => serviceCount * (instancesPerService - 1);
const firstPort = 2_000;

const registration: Requests = {
	name: "register",
	label: "registration that changes a port",
	lua: ({
		serviceCount,
		nodeCount,
	}) => `local service, instance = n * ${stride} % ${serviceCount}, math.floor(n % ${registered(serviceCount)} / ${serviceCount})
		local node = (service * ${instancesPerService} + instance) % ${nodeCount}
		local values = { service = service, instance = instance, node = node, high = math.floor(node / 256), low = node % 256 }
		values.port = ${firstPort} + math.floor(n / ${registered(serviceCount)})
		return "PUT", "/v1/catalog/register", (string.gsub('${registrationTemplate}', "%$(%a+)", values))`,
	answerBytesMin: 0,
	async isReal(target, n) {
		const { serviceCount } = target.size;
		const suffix = `-${Math.floor((n % registered(serviceCount)) / serviceCount)}`;
		const found = await instances(target, n, "");
		const port = found.find(({ Service }) => Service.ID.endsWith(suffix))?.Service.Port ?? 0;
		return found.length === instancesPerService && port >= firstPort + Math.floor(n / registered(serviceCount));
	},
};

export const usualRequests: readonly Requests[] = [key, health, filter, transaction, registration];
/** Only the large catalog has enough services for a round of first reads. */
export const largeRequests: readonly Requests[] = [key, firstHealth, health, filter, transaction, registration];

/** Returns the value of a key in base64. */
async function storedValue(target: Target, number: number): Promise<string> {
	const [entry] = await call<readonly { Value: string }[]>(
		target,
		"GET",
		`/v1/kv/${keyName(number % target.size.keyCount)}`,
	);
	return entry?.Value ?? "";
}

function instances(target: Target, n: number, query: string) {
	const path = `/v1/health/service/svc-${(n * stride) % target.size.serviceCount}?passing${query}`;
	return call<readonly { Service: { ID: string; Port: number } }[]>(target, "GET", path);
}
