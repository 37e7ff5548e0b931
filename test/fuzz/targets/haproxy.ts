import { parseConfigFile } from "../../../template/haproxy/file-layout.ts";
import { parseBackends, parseInfo, parseServers } from "../../../template/haproxy/parse-replies.ts";
import { extractStructure, parseSectionServers, sectionText } from "../../../template/haproxy/section.ts";
import { parseServerOptions } from "../../../template/haproxy/server-options.ts";
import { catchExpected, type Target, withCode } from "../target.ts";

const columns =
	"be_id be_name srv_id srv_name srv_addr srv_op_state srv_admin_state srv_uweight srv_iweight srv_time_since_last_change";
const more =
	"srv_check_status srv_check_result srv_check_health srv_check_state srv_agent_state bk_f_forced_id srv_f_forced_id srv_fqdn srv_port";

/** Fuzzes replies from HAProxy's Runtime API, and the server lines in its configuration. */
export const target: Target = {
	bytesMax: 64 * 1024,
	linear: { msPerKiB: 2 },
	*samples() {
		yield `1\n# ${columns} ${more}\n3 api 1 s1 10.0.0.1 2 0 1 1 90 6 3 4 6 0 0 0 - 80\n`;
		yield "Name: HAProxy\nVersion: 2.6.12\nPid: 5\nUptime_sec: 77\nStopping: 0\n";
		yield "# name\napi\nweb\n";
		const servers = [{ name: "a", address: "10.0.0.1", port: 80, weight: 5, state: "ready" } as const];
		yield `backend api\n${sectionText({ backend: "api", slots: 3, options: "check cookie {name}", servers })}\n\tserver b 10.0.0.2:80\n`;
		yield 'check inter 2s cookie \'a b\' sni str("c\\"d") ssl verify none';
	},
	run(input) {
		const text = input.toString();
		for (const parse of [parseInfo, parseBackends, parseServers]) {
			catchExpected(() => parse(text), withCode("HAPROXY_ANSWER"));
		}
		parseServerOptions(text);
		const { sections, structure } = parseConfigFile(text);
		for (const section of sections) parseSectionServers(section);
		if (extractStructure(structure) !== structure) throw new Error("the structure has another structure");
	},
};
