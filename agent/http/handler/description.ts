/** What the OpenAPI document says about an operation in addition to its path, permission and parser. */
export interface Description {
	readonly summary: string;
	/** Names from `parameters` or `groups`. */
	readonly query?: readonly (keyof typeof parameters | keyof typeof groups)[];
	/** Name of the path's last part, for a route that includes everything below its path. */
	readonly item?: string;
	/** Type of a body that is not JSON. */
	readonly bodyType?: string;
	/** Type of an answer that is not JSON. */
	readonly answerType?: string;
}

/** Query parameters with their type and meaning. A `flag` has an effect whenever it is present. */
export const parameters = {
	acquire: ["string", "acquire the lock for this session"],
	after: ["string", "return only entries after this one, to read the next page"],
	address: ["string", "host:port of the server, or the host and path of requests"],
	all: ["flag", "also list the services that have not changed"],
	as: ["string", "json, yaml, hcl or toml"],
	author: ["string", "name of the author; without effect if the request has a token"],
	authmethod: ["string", "return only those of this auth method"],
	brief: ["flag", "leave out outputs, notes and definitions of checks, and the names of services' nodes"],
	cached: ["flag", "allow an answer from the agent's cache"],
	cas: ["integer", "write only if this is the current ModifyIndex; 0: only if the key does not exist"],
	clock: ["integer", "the caller's time in milliseconds since the Unix epoch, to compare it with the agent's"],
	consistent: ["flag", "confirm with a majority of the servers"],
	dc: ["string", "datacenter (default: the agent's own)"],
	delta: ["flag", "with stream: send only what was added, changed or removed"],
	dry: ["flag", "change nothing, and return what would change"],
	enable: ["boolean", "true switches maintenance on, false off"],
	expanded: ["flag", "include the policies and roles that decide about the token's rights"],
	filter: ["string", "filter expression"],
	follow: ["flag", "also log successful requests for a few seconds"],
	flags: ["integer", "number to store with the value"],
	for: ["string", "time for draining, such as 10s"],
	format: [
		"string",
		"text or prometheus; for a snapshot: consul, or consul-before-join for servers that the agents join afterwards",
	],
	global: ["flag", "include all datacenters"],
	hash: ["string", "wait until the content has another hash"],
	id: ["string", "ID of the server"],
	index: ["integer", "wait until the answer's X-Consul-Index is above this; with kv-undo: index of the change"],
	key: ["string", "a key, or a prefix of keys"],
	keys: ["flag", "return only names"],
	limit: ["integer", "maximum number of entries"],
	kind: ["string", "kinds of changes, separated by commas"],
	"local-only": ["boolean", "ask only this agent"],
	logjson: ["flag", "write each line as a JSON object"],
	loglevel: ["string", "trace, debug, info, warn or error"],
	lost: ["flag", "also list the failed servers that autopilot removed"],
	max_stale: ["string", "allow an answer from any server that is not older than this"],
	move: ["flag", "delete the keys that were copied"],
	name: ["string", "return only events with this name"],
	near: ["string", "sort by distance from this node; _agent is the agent's own"],
	node: ["string", "name of a node; for events, a regular expression of names"],
	"node-meta": ["string", "key:value in the node's metadata; may be repeated"],
	note: ["string", "output of the check, or reason for the change of a key"],
	overwrite: ["flag", "replace existing keys"],
	passing: ["boolean", "return only instances whose checks all pass"],
	pem: ["boolean", "return only the certificate"],
	policy: ["string", "return only those with the policy that has this ID"],
	pretty: ["flag", "indent the JSON"],
	prune: ["flag", "remove the member from the list"],
	q: ["string", "text to search for"],
	raw: ["flag", "return only the value"],
	reason: ["string", "reason to show"],
	recurse: ["flag", "include all keys with this prefix"],
	prefix: ["string", "beginning of the names of keys"],
	probe: ["string", "a token of the caller; each balancer probes each instance once for it"],
	"relay-factor": ["integer", "number of members that relay the message, 0 to 5"],
	release: ["string", "release the lock of this session"],
	renew: ["string", "extend the announcement with this ID and start time, instead of sending it again"],
	"replace-existing-checks": ["flag", "remove the checks that are not in the request"],
	route: ["string", "address of a route"],
	routes: ["flag", "also return the routes of the balancers"],
	role: ["string", "return only those with the role that has this ID"],
	search: ["string", "words that an entry must contain"],
	segment: ["string", "network segment"],
	separator: ["string", "end names at this text after the prefix"],
	service: [
		"string",
		"name of a service, which may be repeated for instances; for events, a regular expression of names",
	],
	session: ["string", "ID of a session"],
	servicename: ["string", "return only tokens with the identity of this service"],
	since: ["string", "return only changes after this time, or within this duration, such as 1h"],
	stale: ["flag", "allow an answer from any server"],
	stream: ["flag", "send an event for each change of the answer (Server-Sent Events); Last-Event-ID resumes"],
	tag: ["string", "tag of the service; may be repeated"],
	timeout: ["string", "maximum time for answers, such as 5s"],
	to: ["string", "the new key or prefix"],
	values: ["flag", "search the values, too"],
	type: ["string", "A (default), AAAA, ANY, SRV or TXT"],
	wait: ["string", "maximum time to wait, such as 5m"],
	view: ["string", "counts (the default), summary or history"],
	wan: ["flag", "use the WAN pool"],
} as const;

/** Parameters that are used together. */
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
