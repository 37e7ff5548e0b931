/** The information about an operation that the OpenAPI document needs and cannot derive from the route itself. */
export interface Description {
	readonly summary: string;
	/** The query parameters that the operation accepts, as keys of `parameters` or `groups` below. */
	readonly query?: readonly (keyof typeof parameters | keyof typeof groups)[];
	/** Name of the path's last segment, for a route that matches everything below its path. */
	readonly item?: string;
	/** Content type of a request body that is not JSON. */
	readonly bodyType?: string;
	/** Content type of a response that is not JSON. */
	readonly responseType?: string;
}

/**
 * Query parameters with their type and description. A `flag` takes effect whenever it is present, regardless of its
 * value.
 */
export const parameters = {
	acquire: ["string", "acquire the lock for this session"],
	after: ["string", "return only entries after this one, to read the next page"],
	address: ["string", "host:port of the Raft server; for the request log, the host and path to filter by"],
	all: ["flag", "also list the services that have not changed"],
	as: ["string", "syntax of the text: json, yaml, hcl or toml"],
	author: ["string", "name of the author; ignored if the request has a token"],
	authmethod: ["string", "return only entries for this auth method"],
	brief: ["flag", "omit check outputs, notes and definitions, and the node names of services"],
	cached: ["flag", "allow a response from the agent's cache"],
	cas: ["integer", "write only if this is the current ModifyIndex; with 0, only if the key does not exist"],
	clock: ["integer", "the caller's time in milliseconds since the Unix epoch, for comparison with the agent's"],
	consistent: ["flag", "confirm the read with a quorum of the servers"],
	containers: ["string", "a container's name, which also matches NAME-1, NAME-2 and so on"],
	dc: ["string", "datacenter (default: the agent's own)"],
	delta: ["flag", "with stream: send only what was added, changed or removed"],
	domain: ["string", "a domain that was given to a service"],
	dry: ["flag", "change nothing, and return what would change"],
	enable: ["boolean", "true enables maintenance mode, false disables it"],
	except: ["string", "a container that is exempt; can be repeated"],
	expanded: ["flag", "include the policies and roles that determine the token's permissions"],
	filter: ["string", "filter expression"],
	follow: ["flag", "also log successful requests for a few seconds"],
	flags: ["integer", "number to store with the value"],
	for: ["string", "how long to drain, such as 10s"],
	format: [
		"string",
		"response format, such as text (health) or prometheus (metrics). For a snapshot, use consul, or consul-before-join if the agents will join the Consul servers later",
	],
	global: ["flag", "include all datacenters"],
	grants: ["flag", "add the header X-Disco-Grants, which changes with the permissions of the token"],
	hash: ["string", "wait until the content's hash differs from this one"],
	hold: ["flag", "respond to a renewal only when the next one is due"],
	id: ["string", "ID of the server"],
	index: ["integer", "wait until X-Consul-Index exceeds this value; for kv-undo, the index of the change"],
	key: ["string", "a key, or a key prefix"],
	keys: ["flag", "return only key names"],
	limit: ["integer", "maximum number of entries"],
	kind: ["string", "kinds of changes, separated by commas"],
	"local-only": ["boolean", "query only this agent"],
	logjson: ["flag", "write each line as a JSON object"],
	loglevel: ["string", "minimum log level: trace, debug, info, warn or error"],
	lost: ["flag", "also list the failed servers that autopilot removed"],
	mask: ["flag", "return secrets without their values"],
	max_stale: ["string", "allow a response from any server whose data is no older than this"],
	move: ["flag", "delete the keys that were copied"],
	name: ["string", "return only events with this name"],
	near: ["string", "sort by distance from this node; _agent means the agent's own node"],
	node: ["string", "name of a node; for events, a regular expression that matches node names"],
	"node-meta": ["string", "key:value in the node's metadata; can be repeated"],
	note: ["string", "output of the check, or reason for changing a key"],
	overwrite: ["flag", "replace existing keys"],
	passing: ["boolean", "return only instances whose checks all pass"],
	pem: ["boolean", "return only the certificate"],
	plain: ["flag", "remove the mark of a secret instead of setting it"],
	policy: ["string", "return only entries linked to the policy with this ID"],
	pretty: ["flag", "indent the JSON"],
	preview: ["string", "change nothing if the keys have changed since the dry run with this Preview.ID"],
	prune: ["flag", "remove the member from the list"],
	q: ["string", "text to search for"],
	raw: ["flag", "return only the value"],
	reason: ["string", "reason for the maintenance"],
	recurse: ["flag", "include all keys with this prefix"],
	prefix: ["string", "key prefix"],
	probe: ["string", "an ID chosen by the caller; each balancer probes each instance once per ID"],
	"relay-factor": ["integer", "number of members that relay the message, 0 to 5"],
	release: ["string", "release the lock held by this session"],
	renew: ["string", "extend the announcement with this ID and start time, instead of sending it again"],
	container: ["string", "names a container's port, whose changed weight and maintenance outlast a deregistration"],
	weight: ["integer", "the instance's share of the requests, 1 to 65535"],
	"replace-existing-checks": ["flag", "remove the checks that are not in the request"],
	route: ["string", "address of a route"],
	routes: ["flag", "also return the balancers' routes"],
	role: ["string", "return only entries linked to the role with this ID"],
	search: ["string", "words that an entry must contain"],
	segment: ["string", "network segment"],
	separator: ["string", "list keys only up to the first occurrence of this separator after the prefix"],
	service: [
		"string",
		"name of a service (can be repeated when listing instances); for events, a regular expression that matches service names",
	],
	session: ["string", "ID of a session"],
	servicename: ["string", "return only tokens with this service identity"],
	since: ["string", "return only changes after this time, or within this duration, such as 1h"],
	stale: ["flag", "allow a response from any server"],
	starting: ["flag", "set Starting in each check that has no result yet"],
	stream: ["flag", "send an event whenever the result changes (Server-Sent Events); use Last-Event-ID to resume"],
	tag: ["string", "tag of the service; can be repeated"],
	timeout: ["string", "maximum time to wait for responses, such as 5s"],
	to: ["string", "the new key or prefix"],
	uploads: ["flag", "include the bytes received of the requests that have no response yet"],
	values: ["flag", "search the values, too"],
	type: ["string", "DNS record type: A (default), AAAA, ANY, SRV or TXT"],
	wait: ["string", "maximum time to wait, such as 5m"],
	view: ["string", "traffic data to return: counts (default), summary or history"],
	wan: ["flag", "use the WAN pool"],
} as const;

/** Named sets of parameters that many operations share. `modes` selects the datacenter and the consistency mode. */
export const groups = {
	modes: ["dc", "stale", "consistent", "max_stale"],
	blocking: ["dc", "stale", "consistent", "max_stale", "index", "wait", "stream", "delta"],
	catalog: [
		"dc",
		"stale",
		"consistent",
		"max_stale",
		"index",
		"wait",
		"stream",
		"delta",
		"cached",
		"near",
		"node-meta",
		"filter",
	],
} as const;
