import { decodeBody, mapOf, objectOf, text } from "../../../lib/json/index.ts";
import { type LogLevel, logLevels, moduleName, parseLogLevel } from "../../../lib/log/index.ts";
import { jsonBody } from "../handler/body.ts";
import { badRequest } from "../handler/failures.ts";
import { json, plainText, type Reply } from "../handler/reply.ts";
import type { ApiRequest, Context, Route } from "../handler/route.ts";

const levelsBody = objectOf({ Level: text, Modules: mapOf(text) });
const modulesMax = 64;

/**
 * `/v1/disco/log-level`: reads and changes the agent's log levels. Changes last until the configuration is reloaded.
 */
export const logLevelRoutes: readonly Route[] = [
	{
		path: "/v1/disco/log-level",
		about: {
			GET: { summary: "Read the agent's log levels" },
			PUT: { summary: "Change the agent's log levels until the next reload or restart" },
		},
		methods: {
			GET: { permission: agentPermission("read"), handle: (_request, { logger }) => levelsReply(logger) },
			PUT: { permission: agentPermission("write"), handle: changeLevels, body: levelsBody },
		},
	},
];

function agentPermission(access: "read" | "write") {
	return { resource: "agent", access, of: (_request: ApiRequest, { config }: Context) => config.nodeName } as const;
}

function levelsReply({ levels }: Context["logger"]): Reply {
	const current = levels?.();
	if (current === undefined) return plainText(404, "this agent does not write a log");
	return json({ Level: current.level, Modules: Object.fromEntries(current.moduleLevels) });
}

/** Changes the levels that the request specifies. An empty level for a module removes that module's override. */
function changeLevels(request: ApiRequest, { logger }: Context): Reply {
	const { Level: defaultLevel = "", Modules: requestedModules = {} } = decodeBody(jsonBody(request), levelsBody);
	const before = logger.levels?.();
	// If the agent writes no log, this returns 404.
	if (before === undefined) return levelsReply(logger);

	const moduleLevels = new Map(before.moduleLevels);
	for (const [name, level] of Object.entries(requestedModules)) {
		if (level === "") moduleLevels.delete(moduleName(name));
		else moduleLevels.set(moduleName(name), requireLogLevel(level));
	}
	if (moduleLevels.size > modulesMax) throw badRequest(`at most ${modulesMax} modules can have their own log level`);

	logger.setLevel(defaultLevel === "" ? before.level : requireLogLevel(defaultLevel), moduleLevels);
	return levelsReply(logger);
}

function requireLogLevel(text: string): LogLevel {
	const level = parseLogLevel(text);
	if (level === undefined)
		throw badRequest(`Invalid log level ${JSON.stringify(text)}; expected one of ${logLevels.join(", ")}`);
	return level;
}
