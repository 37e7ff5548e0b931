import { reloadSignals, type ServerName } from "./servers.ts";
import { type Action, basicRows, type Row, testServers, ways } from "./tool-tests.ts";

// Tests the combinations of action, server and way to start it that programs.test.ts leaves out.

const allRows = (Object.keys(reloadSignals) as ServerName[]).flatMap((name) => {
	const actions: Action[] = ["template restarts"];
	if (reloadSignals[name] !== "") actions.push("template reloads");
	if (name !== "nginx" && name !== "haproxy") actions.push("env restarts");
	return actions.flatMap((action) => ways.map((way): Row => [action, name, way]));
});

const basicNames = new Set(basicRows.map(String));
testServers(allRows.filter((row) => !basicNames.has(String(row))));
