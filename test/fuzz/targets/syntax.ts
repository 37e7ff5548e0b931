import { findSyntaxError, syntaxes } from "../../../agent/http/routes/kv/syntax/index.ts";
import { decodeText } from "../../../lib/text/index.ts";
import { filesIn } from "../samples.ts";
import { catchExpected, inPasses, type Target, withCode } from "../target.ts";

/** Fuzzes the web UI's syntax check, with text in any encoding. The first byte selects JSON, YAML, HCL or TOML. */
export const target: Target = {
	bytesMax: 24 * 1024,
	*samples() {
		yield '0{"a": [1, true, null, "\\u00e9"]}';
		yield "1a: [b, {c: d}]\ne: |\n  f\n";
		yield '2a "b" { c = [1, "d"] }\n';
		yield '3[a.b]\nc = 1979-05-27T07:32:00Z\n[[d]]\ne = """\\\n x"""\nf = {g = [0x1f, +1.5e3, inf], "h" = \'i\'}\n';
		yield Buffer.concat([Buffer.from([0xff, 0xfe]), Buffer.from("3a = 1\r\nb = 2", "utf16le")]);
		for (const file of filesIn("examples", /\.(?:ya?ml|hcl)$/)) yield Buffer.concat([Buffer.from("1"), file]);
	},
	run(input, nextPass) {
		const whole = catchExpected(() => decodeText(input, "f"), withCode("TEXT_ENCODING"));
		const syntax = syntaxes[(whole?.charCodeAt(0) ?? 0) % syntaxes.length];
		if (whole === undefined || syntax === undefined) return;
		const text = whole.slice(1);
		nextPass();
		const mistake = inPasses(findSyntaxError(text, syntax), nextPass);
		nextPass();
		if (mistake === undefined) return;
		const lines = text.split(/\r\n?|\n/);
		const isInside = mistake.line >= 1 && mistake.line <= lines.length && mistake.column >= 1;
		if (!isInside || mistake.reason === "") throw new Error(`${syntax}: ${JSON.stringify(mistake)} is not in the text`);
	},
};
