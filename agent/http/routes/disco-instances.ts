import { createSlicePause } from "../../../lib/async/in-slices.ts";
import { encodeJson } from "../../../lib/json/index.ts";
import type { InstanceRecord, Result } from "../../endpoints/index.ts";
import { badRequest } from "../handler/failures.ts";
import { parsePassingParam } from "../handler/parameters.ts";
import { readOptions } from "../handler/read-options.ts";
import { json, jsonList, plainText, type Reply } from "../handler/reply.ts";
import { filteredByAclsHeader, indexHeaders } from "../handler/response-headers.ts";
import type { ApiRequest, Context, Route } from "../handler/route.ts";
import { encodeEntryWithStarting } from "../handler/shapes.ts";
import { requireFamily } from "./families.ts";

/** Maximum number of services in one request. */
const servicesMax = 64;
/**
 * Number of services that are read concurrently. On a client agent, each read is a request to a server, so reading them
 * one by one would be slow.
 */
const concurrentReads = 16;
/**
 * Maximum number of instances in one piece of the response. Encoding can yield to the event loop only between pieces.
 */
const instancesPerPiece = 32;

/** These routes let programs watch many services with few requests. */
export const discoInstancesRoutes: readonly Route[] = [
	{
		path: "/v1/disco/instances",
		about: {
			GET: {
				summary: "List the instances of up to 64 services with nodes and checks",
				query: ["service", "passing", "modes"],
			},
		},
		isCacheable: true,
		methods: { GET: { permission: "guarded", calls: ["health.service"], handle: listInstances } },
	},
	{
		path: "/v1/disco/service-changes",
		about: {
			GET: {
				summary: "List the services that have changed since ?index; with ?all, list unchanged services too",
				query: ["blocking", "all"],
			},
		},
		methods: { GET: { permission: "guarded", calls: ["internal.serviceChanges"], handle: listServiceChanges } },
	},
];

async function listServiceChanges(request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	const read = readOptions(request);
	const result = await requireFamily(endpoints, "internal").serviceChanges(
		request.query.has("all") ? 0 : read.minIndex,
		read,
	);
	if (result.value === undefined)
		return plainText(404, "The servers cannot list changed services; upgrade the servers");

	return json({ ...result.value, Services: result.value.Services.map((each) => ({ ...each })) }, indexHeaders(result));
}

async function listInstances(request: ApiRequest, { endpoints, clock }: Context): Promise<Reply> {
	const names = request.query.all("service");
	if (names.length === 0 || names.includes("")) throw badRequest("Missing service name; specify ?service=NAME");
	if (names.length > servicesMax)
		throw badRequest(`Too many services: at most ${servicesMax} are allowed (got ${names.length})`);

	// This endpoint neither blocks nor filters, so discard those options.
	const { filter: _, ...read } = readOptions(request);
	const options = { ...read, minIndex: 0, passing: parsePassingParam(request) };

	const pieces: Piece[] = [];
	const results: Result<readonly InstanceRecord[]>[] = [];
	const pauseIfDue = createSlicePause(clock);
	for (let at = 0; at < names.length; at += concurrentReads) {
		const batch = names.slice(at, at + concurrentReads);
		const found = await Promise.all(batch.map((name) => endpoints.health.service(name, options)));
		for (const [position, result] of found.entries()) {
			results.push(result);
			pieces.push(...splitIntoPieces(batch[position] as string, result));
		}
		await pauseIfDue();
	}

	const filteredResult = results.find(({ filteredByAcls }) => filteredByAcls === true);
	const lastContactMsMax = Math.max(...results.map(({ lastContactMs }) => lastContactMs));
	return jsonList(pieces, encodePiece, {
		headers: {
			...filteredByAclsHeader(filteredResult ?? {}),
			"X-Consul-Knownleader": String(results.every(({ knownLeader }) => knownLeader)),
			"X-Consul-Lastcontact": String(Math.round(lastContactMsMax)),
			"X-Consul-Effective-Consistency": read.effective,
		},
	});
}

/**
 * A run of one service's instances, with the JSON text before and after it. The first piece of a service opens its
 * object (`{"Service":...,"Instances":[`), and the last one closes it (`]}`). Joining all pieces with commas yields the
 * list of services.
 */
interface Piece {
	readonly before: string;
	readonly instances: readonly InstanceRecord[];
	readonly after: string;
}

function splitIntoPieces(
	name: string,
	{ value, index, filteredByAcls }: Result<readonly InstanceRecord[]>,
): readonly Piece[] {
	const filtered = filteredByAcls === true ? `"Filtered":true,` : "";
	const before = `{"Service":${encodeJson(name)},"Index":${Math.max(1, index)},${filtered}"Instances":[`;
	if (value.length <= instancesPerPiece) return [{ before, instances: value, after: "]}" }];

	const pieces: Piece[] = [];
	for (let at = 0; at < value.length; at += instancesPerPiece) {
		const end = at + instancesPerPiece;
		pieces.push({
			before: at === 0 ? before : "",
			instances: value.slice(at, end),
			after: end < value.length ? "" : "]}",
		});
	}
	return pieces;
}

/**
 * Encodes a piece as compact JSON. With `?pretty`, each piece starts on a new line, but its content is not indented.
 */
function encodePiece({ before, instances, after }: Piece): string {
	return before + encodeInstances(instances) + after;
}

const encodedInstances = new WeakMap<readonly InstanceRecord[], string>();

/**
 * Returns the JSON of these instances, separated by commas. The text is cached per array, because the state returns the
 * same array as long as the service has not changed.
 */
function encodeInstances(instances: readonly InstanceRecord[]): string {
	let text = encodedInstances.get(instances);
	if (text === undefined) {
		text = instances.map((each) => encodeEntryWithStarting(each, /* pretty */ false)).join();
		encodedInstances.set(instances, text);
	}
	return text;
}
