// A portal that uses the TypeScript client of OpenAPI Generator.

import * as api from "./index";

declare const process: { argv: string[] };

const kinds = "https://www.purl.org/ivoa.net/Calycopis-openapi/schema/v1.0/kinds";

const request = (cores: number): api.ExecutionRequest => ({
  executable: { kind: "urn:starling:executable:process-1.0", command: ["sh", "-c", "printf '\\377\\0' >'/output/a b.bin'"] },
  compute: {
    kind: `${kinds}/compute/simple-compute-resource.yaml`,
    cores: { min: cores },
    volumes: [{ kind: `${kinds}/volume/simple-volume-mount.yaml`, path: "/output", mode: "READWRITE", resource: "out" }]
  },
  storage: [{ kind: `${kinds}/storage/simple-storage-resource.yaml`, meta: { name: "out" } }]
});

async function main() {
  const configuration = new api.Configuration({ basePath: process.argv[2] });
  const broker = new api.BrokerApi(configuration);
  const sessions = new api.SessionsApi(configuration);
  const refusal = (asked: api.DirectRequest) => broker.direct(asked).then(
    () => undefined, async (error: api.ResponseError) => api.RefusalFromJSON(await error.response.json()));

  const offers = await broker.ask({ executionRequest: request(1) });
  const offer = offers.offers![0];
  console.log(offers.result, api.instanceOfProcess(offer.executable!) && offer.executable.command ? "Process" : offer.executable);
  const uuid = offer.meta!.uuid!;
  let job = await broker.updateSession({ uuid, update: { kind: "uri:enum-value-update", path: "/phase", value: "ACCEPTED" } });
  while (job.phase !== "COMPLETED" && job.phase !== "FAILED") {
    await new Promise((later) => setTimeout(later, 100));
    job = await broker.getSession({ uuid });
  }
  console.log(job.phase);
  const { name } = (await sessions.listFiles({ uuid })).files.find((file) => file.name.startsWith("output/"))!;
  const content = new Uint8Array(await (await sessions.getFile({ uuid, name })).arrayBuffer());
  console.log(name, [...content].map((byte) => byte.toString(16).padStart(2, "0")).join(""));
  console.log((await refusal({ executionRequest: request(1_000_000) }) as api.Session).phase);
  console.log(String((await refusal({ executionRequest: request(1), starlingSite: "no site!" }) as api.Problem).status));
}

void main();
