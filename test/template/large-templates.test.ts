import { expect, it } from "vitest";
import { useDir } from "./directory.ts";

const { path, file, content, run } = useDir();
const render = (source: string) => run("-once", "-template", `${path(source)}:${path("out")}`);

it("renders a large Go template", async () => {
	file("large.ctmpl", "{{ if true }}{{ add 1 2 }}{{ end }}\n".repeat(10_000));
	expect((await render("large.ctmpl")).exitCode).toBe(0);
	expect(content("out")).toBe("3\n".repeat(10_000));
});

it("renders a large Handlebars template with a large partial, which is indented", async () => {
	file("part.hbs", "{{add 1 2}}\n".repeat(300));
	file("large.hbs", `${"{{add 2 2}}\n".repeat(300)}  {{> part}}\n`);
	expect((await render("large.hbs")).exitCode).toBe(0);
	expect(content("out")).toBe("4\n".repeat(300) + "  3\n".repeat(300));
});

it.each([
	["large.ctmpl", "{{ add 1 2 }}\n", "{{ nothing 1 }}"],
	["large.hbs", "{{add 1 2}}\n", "{{nothing 1}}"],
])("names the line of a mistake at the end of %s", async (name, line, mistake) => {
	file(name, line.repeat(1000) + mistake);
	const { exitCode, stderr } = await render(name);
	expect(stderr).toContain(':1001: function "nothing" not defined');
	expect(exitCode).not.toBe(0);
});
