import { chmodSync, lstatSync, readdirSync } from "node:fs";
import { resolve } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { outcome } from "../support/programs.ts";
import { useDir } from "./directory.ts";

/**
 * Tests that unusual destinations and beginners' mistakes damage no files, and produce a message that explains the
 * cause.
 */
const { path, file, content } = useDir();
let agent: DevAgent;
beforeAll(async () => {
	agent = await startDevAgent(discoWords, newHost());
	await agent.client.agent.registerService({ Name: "shop", Port: 80 });
});
afterAll(() => agent.stop());

/** Runs a script in the test's directory and its own mount namespace. `$T` is disco-template. */
function shell(script: string) {
	const env = {
		T: `${process.execPath} ${resolve("dist/disco-template.js")}`,
		HOME: path(""),
		CONSUL_HTTP_ADDR: agent.address,
	};
	return outcome("unshare", ["--mount", "sh", "-ec", script], { cwd: path(""), env });
}

test("destinations can be mounted files, devices, standard output, or in the home directory", async () => {
	file("t", "new");
	const result = await shell(`
		echo previous | tee host1 >host2; mkdir locked; touch mounted locked/file; mknod null c 1 3
		mount --bind host1 mounted; mount --bind -o ro locked locked; mount --bind host2 locked/file
		$T -once -template t:mounted -template t:locked/file -template t:null -template t:/dev/stdout -template t:~/home`);

	expect(result).toMatchObject({ exitCode: 0, stdout: "new" });
	expect(["host1", "host2", "home"].map(content)).toEqual(["new", "new", "new"]);
	expect(lstatSync(path("null")).isCharacterDevice()).toBe(true);
	expect(readdirSync(path("")).filter((name) => name.startsWith("."))).toEqual([]);
});

test.each(["plan", "-once -dry", "-parse-only"])("%s writes nothing", async (mode) => {
	file("t", '{{ "new" | writeToFile "key" "" "" "0600" }}');
	file("pid", "1");

	const { stderr } = await shell(`$T ${mode} -template 't:out:touch ran' -pid-file pid -log-file log`);
	expect(stderr).toContain("writeToFile would write key");
	expect(readdirSync(path("")).sort()).toEqual(["pid", "t"]);
});

test("writeToFile keeps a file while its data is missing", async () => {
	file("t", '{{ key "missing" | writeToFile "key" "" "" "0600" }}');
	file("key", "old");

	expect(await shell("$T -once -timeout 100ms -template t:out")).toMatchObject({ exitCode: 3 });
	expect(content("key")).toBe("old");
});

test.each([
	["-template t:./t", /would overwrite the template/],
	["-template t:out -template t.hbs:./out", /same destination/],
	["-template t:out -exec nginx -s reload", /needs quotes, as in -exec 'nginx/],
	["-template t:out", /service "shpo" is not registered.*did you mean "shop"/],
	["-template field:out", /field Adress.*did you mean Address/],
	["-template t.hbs:out", /field port does not exist.*did you mean Port/],
	["-template t:out:reload", /use \.\/reload/],
	["-template 't:out:./t now'", /chmod \+x \.\/t/],
	["-template t:out -exec ./reload", /Windows line endings/],
])("%s", async (args, message) => {
	file("t", '{{ len (service "shpo") }}');
	file("field", '{{ range service "shop" }}{{ .Adress }}{{ end }}');
	file("t.hbs", '{{#each (service "shop")}}{{port}}{{/each}}');
	file("reload", "#!/usr/bin/env sh\r\n");
	chmodSync(path("reload"), 0o755);

	expect((await shell(`$T -once ${args}`)).stderr).toMatch(message);
	expect(content("t")).toBe('{{ len (service "shpo") }}');
});

test("accepts the loose forms of consul-template's files, and names what has no effect", async () => {
	file("t", "{{ 1 }}");
	file(
		"c.hcl",
		`once = true
		max_stale = 5
		reload_signal = "SIGNULL"
		consul { token = "lost" }
		consul { token_file = "" }
		template {
			source = "t"  contents = ""  destination = "out"  user = ""  left_delimiter = ""  perms = 600
			exec { command = "echo $A$B$C"  env { denylist = "A,B" } }
		}`,
	);

	const result = await shell("A=a B=b C=c $T -once -config c.hcl -exec-splay 1s");
	expect(result).toMatchObject({ exitCode: 0, stdout: "c\n" });
	expect(result.stderr).toMatch(/once has no effect.*5 nanoseconds.*line 5 replaces it.*use "0600".*without -exec/s);
	expect(content("out")).toBe("1");
});
