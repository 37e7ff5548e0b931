// Builds disco-edge in a private engine, and saves it for BENCH_IMAGE: save-image.ts ARCHIVE.
import { succeed } from "../test/support/programs.ts";
import { insidePrivateEngine, isInsideEngine, provideEdgeImage } from "./private-engine.ts";

const [archive = ""] = process.argv.slice(2);
if (isInsideEngine()) {
	await provideEdgeImage();
	await succeed("docker", ["save", "-o", archive, "disco-edge"], { timeoutMs: 600_000 });
} else {
	insidePrivateEngine(["bench/save-image.ts", archive]);
}
