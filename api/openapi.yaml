openapi: 3.1.0
info:
  title: Starling
  version: "1.0"
  summary: A federated execution broker for astronomy
  description: |
    Ask a node where, when and for what a program can be run; accept one of its
    offers; watch it run; read what came out and what it cost.

    The paths under the tag "broker" speak IVOA ExecutionBroker 1.0 in JSON,
    YAML and XML, whichever the Accept header prefers; JSON is the default.
    Everything else is JSON unless it says otherwise. Times are RFC 3339 in UTC
    with milliseconds. Empty lists and absent values are left out of answers.
    Lists come in pages: `next` is the path of the following one. A query
    parameter with an empty value counts as absent.

    Whatever goes wrong is answered with a problem document (RFC 9457). Every
    answer bears an X-Request-Id, under which the node's log knows it, and a
    Starling-Trace, under which all nodes that had to do with it do: in their logs,
    in the audit trail, and in the history of what was accepted. Who sends a W3C
    traceparent chooses that; it is good for finding things, and nothing else.
  license: {name: BSD-3-Clause, identifier: BSD-3-Clause}
servers:
  - {url: /, description: this node}
security:
  - token: []
tags:
  - {name: broker, description: IVOA ExecutionBroker 1.0}
  - {name: sessions, description: what users expect beyond the standard}
  - {name: despatch, description: "the executor's side: register, ask for work, report, complete"}
  - {name: record, description: "what ran, what it used, who was charged"}
  - {name: federation, description: the nodes and their log}
  - {name: operation, description: for those who run the node}

paths:
  /requests:
    post:
      tags: [broker]
      operationId: ask
      summary: Ask where, when and for what something can be run
      description: >-
        The answer holds offers, best first, each held for you until it expires;
        or the result NO with messages that say why. It can be read again at the
        Location. In a federation the node asks others at the same time, those that
        promise most, and the best offers of all are answered, whoever makes them; a
        message of each says who (values.site) and why it ranks where it does. The
        answer's messages say which sites were not asked and why, and what came of
        asking those that aren't among the offers. When one offer is accepted, at any
        node, all others of the answer are rejected, wherever they are.

        With Accept: text/event-stream come server-sent events: "answer" with a SiteAnswer for each other site, as soon
        as that has answered, and last "offers" with the OfferSet, or "problem" with a Problem. Offers can be accepted
        once the offer set is there.

        The estimate for an array is that for its first run. A message of this answer, though not of the offer set at the
        Location, then has the number of runs (values.runs). Here and at /direct, a header Starling-Budget-Warning says which
        allocation of your proposal is nearly used up, or ends soon. For browsers, which join the lines of a header,
        Starling-Budget-Warnings has them as percent-encoded JSON: {"warnings": [...], "more": true if some are left out}.
      parameters: [{$ref: "#/components/parameters/Prefer"}, {$ref: "#/components/parameters/Proposal"}, {$ref: "#/components/parameters/Placement"}, {$ref: "#/components/parameters/Priority"}, {$ref: "#/components/parameters/Sites"}, {$ref: "#/components/parameters/Restart"}, {$ref: "#/components/parameters/RetryWithMore"}, {$ref: "#/components/parameters/Retries"}, {$ref: "#/components/parameters/RetryOn"}, {$ref: "#/components/parameters/Requeue"}, {$ref: "#/components/parameters/Crate"}, {$ref: "#/components/parameters/Share"}, {$ref: "#/components/parameters/Estimate"}, {$ref: "#/components/parameters/Forwarded"}]
      requestBody: {$ref: "#/components/requestBodies/ExecutionRequestBody"}
      responses:
        "200": {$ref: "#/components/responses/OfferSetFollowed"}
        "303": {$ref: "#/components/responses/OfferSetAt"}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /direct:
    post:
      tags: [broker]
      operationId: direct
      summary: Ask, and accept the best offer, in one step
      description: >-
        The best offer may be another node's. It is tried there until that node answers
        or the offer has expired, and only then the next best. If this takes too long it
        is 503, and nobody knows yet what came of it: ask again with the same key, at the
        same node. Other nodes don't know the key.

        A request with an ArrayTiming makes a session whose runs are sessions of their own.
        It is accepted if its first run could be had now.
      parameters: [{$ref: "#/components/parameters/Prefer"}, {$ref: "#/components/parameters/IdempotencyKey"}, {$ref: "#/components/parameters/Proposal"}, {$ref: "#/components/parameters/Placement"}, {$ref: "#/components/parameters/Priority"}, {$ref: "#/components/parameters/Sites"}, {$ref: "#/components/parameters/Restart"}, {$ref: "#/components/parameters/RetryWithMore"}, {$ref: "#/components/parameters/Retries"}, {$ref: "#/components/parameters/RetryOn"}, {$ref: "#/components/parameters/Requeue"}, {$ref: "#/components/parameters/Crate"}, {$ref: "#/components/parameters/Share"}, {$ref: "#/components/parameters/Forwarded"}]
      requestBody: {$ref: "#/components/requestBodies/ExecutionRequestBody"}
      responses:
        "200": {$ref: "#/components/responses/SessionAnswer"}
        "204":
          description: The array has `unlessExists`, and nothing is new. No job was made.
          headers:
            Starling-Left-Out: {description: "As in `done=12, unfinished=3`. The 409 of `POST /requests` for such an array has it too.", schema: {type: string}}
        "303":
          description: The session, accepted. A client that follows the Location reads the same as 200.
          headers:
            Location: {$ref: "#/components/headers/Location"}
            Starling-Offer-Set: {$ref: "#/components/headers/ChosenFrom"}
            Starling-Repeated: {description: "`yes` if an earlier request with this Idempotency-Key has made the session.", schema: {type: string}}
            Starling-Offer-Warnings: {description: "`none` if that offer set is known to have no warnings.", schema: {type: string}}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Session"}}
            application/yaml: {schema: {$ref: "#/components/schemas/Session"}}
            application/xml: {schema: {$ref: "#/components/schemas/Session"}}
        "400":
          description: >-
            NO: a session in phase FAILED whose messages say why. A body that
            can't be read is answered with a problem document.
          headers: {Starling-Offer-Set: {$ref: "#/components/headers/ChosenFrom"}}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Refusal"}}
            application/yaml: {schema: {$ref: "#/components/schemas/Session"}}
            application/xml: {schema: {$ref: "#/components/schemas/Session"}}
            application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /policy/check:
    post:
      tags: [operation]
      operationId: checkPolicy
      summary: What the site's policy makes of a request, and by which rules
      description: >-
        No room is looked for and nothing is held. Everybody may check for themselves; operators and auditors for
        others, by naming them. Rules about offers are judged for one that begins at the given time and is as large as
        is allowed.
      parameters:
        - {name: user, in: query, description: on whose behalf; absent is your own, schema: {type: string, maxLength: 512}}
        - {name: issuer, in: query, description: who knows that user, schema: {type: string, maxLength: 512}}
        - {name: group, in: query, description: groups of that user's, schema: {type: array, items: {type: string}}}
        - {name: proposal, in: query, description: the proposal that pays, schema: {type: string, maxLength: 512}}
        - {name: at, in: query, description: when an offer would begin; absent is now, schema: {$ref: "#/components/schemas/Time"}}
        - {$ref: "#/components/parameters/Priority"}
      requestBody: {$ref: "#/components/requestBodies/ExecutionRequestBody"}
      responses:
        "200":
          description: YES or NO, and how the policy comes to that.
          content:
            application/json: {schema: {$ref: "#/components/schemas/PolicyCheck"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /data:
    get:
      tags: [broker]
      operationId: findData
      summary: Where data are, how large, and how long they take to each site
      description: >-
        The node asks its catalogues, on behalf of the caller, and answers in time even where they don't.
      parameters:
        - name: name
          in: query
          description: up to 100 data, as SCOPE:NAME (testing:obs1/cube.fits), ivo://authority/path or another URL
          schema: {type: array, maxItems: 100, items: {type: string}}
      responses:
        "200":
          description: What is known of each, in the order of the names.
          content:
            application/json: {schema: {$ref: "#/components/schemas/FoundData"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /stores:
    get:
      tags: [sessions]
      operationId: listStores
      summary: Your homes and stores at a node
      parameters:
        - {name: node, in: query, description: "The node that has them; the one that is asked, unless it is said.", schema: {type: string}}
      responses:
        "200":
          description: Your home, that of each of your proposals, and the site's stores that are for you.
          content:
            application/json:
              schema:
                type: object
                required: [node, stores]
                properties:
                  node: {type: string}
                  stores:
                    type: array
                    items:
                      type: object
                      required: [name]
                      properties:
                        name: {type: string}
                        proposal: {type: string, description: "Whose home it is."}
                        readOnly: {type: boolean}
                        asUser: {type: boolean, description: "Only jobs at that site can use it, under their users' logins. Any other request gets a 403 with the field asUser."}
                        usedBytes: {type: integer}
                        quotaBytes: {type: integer}
                        counting: {type: boolean, description: "The first count of the home hasn't ended, so it may have more than usedBytes."}
                  results:
                    type: object
                    description: What the results of your jobs take there. The quota changes with the results of others.
                    properties:
                      usedBytes: {type: integer}
                      quotaBytes: {type: integer}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /stores/{store}/files/{name}:
    parameters:
      - {name: store, in: path, required: true, description: "home, proposal, sessions, or one of the site's.", schema: {type: string}}
      - {name: name, in: path, required: true, description: "The path of a file, with its slashes as they are; that of a directory ends with one.", schema: {type: string}}
      - {name: node, in: query, description: "The node that has it; the one that is asked, unless it is said.", schema: {type: string}}
      - {$ref: "#/components/parameters/Proposal"}
    get:
      tags: [sessions]
      operationId: getStored
      summary: A file of any store, or what a directory has
      description: As GET /home/{name}. The store proposal is the home of the proposal that Starling-Proposal names, or of your only one.
      parameters:
        - name: view
          in: query
          description: >-
            stat describes the file or directory; if there is none, the problem's field is path. manifest lists it with checksums,
            and pack has its small files, both as those of a session. entries is a manifest without checksums of what a copy to this
            path would meet: all below a path that ends with a slash, and else at most one entry. It always has the heartbeat.
            hashed is a file followed by its SHA-256 in 64 hexadecimal digits. These are dashes if the file has changed meanwhile, or
            in a range: ask for its manifest then.
          schema: {type: string, enum: [stat, entries, manifest, pack, hashed]}
        - name: maxHashed
          in: query
          description: Of a manifest with a heartbeat, files of more bytes than this have no checksum, and the node doesn't read them.
          schema: {type: integer, minimum: 1048576}
        - {name: bytes, in: query, description: "For hashed: the size in the manifest. A file with another one is refused (409).", schema: {type: integer, minimum: 0}}
        - {name: modified, in: query, description: "For hashed: the time in the manifest, likewise.", schema: {type: string, format: date-time}}
        - name: heartbeat
          in: query
          description: >-
            Of a manifest: spaces come before it while the node reads the files. If that then fails, "!" and the reason follow.
          schema: {type: boolean, default: false}
        - {name: archive, in: query, description: "Of a directory: all that is in it, as a tar archive.", schema: {type: boolean, default: false}}
        - {name: after, in: query, description: "Of a directory: only names after this one.", schema: {type: string}}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/RangeHeader"}
      responses:
        "200":
          description: The bytes; or, for a directory and for stat, JSON.
          headers:
            ETag: {description: "Another one, once the file has changed.", schema: {type: string}}
            Content-Disposition: {description: "The name to save it under.", schema: {type: string}}
          content:
            application/octet-stream: {schema: {type: string, format: binary}}
            application/json:
              schema:
                allOf:
                  - {$ref: "#/components/schemas/HomeFile"}
                  - type: object
                    properties:
                      files: {type: array, items: {$ref: "#/components/schemas/HomeFile"}}
                      next: {$ref: "#/components/schemas/Next"}
        "206": {$ref: "#/components/responses/Bytes"}
        "304": {description: It is still what you have.}
        "416": {description: There is no such range.}
        default: {$ref: "#/components/responses/ProblemAnswer"}
    put:
      tags: [sessions]
      operationId: putStored
      summary: Write a file, or make a directory, as in a home
      requestBody:
        required: true
        content:
          application/octet-stream: {schema: {type: string, format: binary}}
      responses:
        "200":
          description: It is there.
          content:
            application/json: {schema: {$ref: "#/components/schemas/HomeFile"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
    post:
      tags: [sessions]
      operationId: uploadStored
      summary: Upload with checksums, modes, times and links
      description: |
        For a directory, the body is a tar archive of at most 4 MiB whose entries have their whole paths in the store, and lie in that directory.
        For a file, it is all of the file from offset on; an empty body asks how much has arrived before. Nothing is written under its name unless
        the checksum is right.
      parameters:
        - name: sha256
          in: query
          required: true
          description: >-
            Of the archive, or of the whole file. For a file, "follows" says that the body ends with it, as 64 more bytes. A part of
            such a file, or of one over 1 MiB, resumes with the same bytes and modified.
          schema: {type: string, pattern: "^([0-9a-f]{64}|follows)$"}
        - name: blockBytes
          in: query
          description: >-
            For browsers, which hash only what they have in memory: the file is cut into blocks of this size, and sha256 is that of the
            blocks' SHA-256s, 32 bytes each.
          schema: {type: integer, minimum: 1048576}
        - {name: bytes, in: query, description: "Of the whole file.", schema: {type: integer, minimum: 1}}
        - {name: offset, in: query, schema: {type: integer, minimum: 0, default: 0}}
        - {name: mode, in: query, description: "The file's permission bits, in octal.", schema: {type: string, default: "644"}}
        - {name: modified, in: query, schema: {type: string, format: date-time}}
        - {name: heartbeat, in: query, description: "With an empty body: spaces come before an answer that takes long.", schema: {type: boolean, default: false}}
      requestBody:
        required: false
        content:
          application/octet-stream: {schema: {type: string, format: binary}}
      responses:
        "200":
          description: How many bytes the store has.
          content:
            application/json: {schema: {type: object, required: [bytes], properties: {bytes: {type: integer}}}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
    delete:
      tags: [sessions]
      operationId: deleteStored
      summary: Remove a file, or a directory with all that is in it
      parameters: [{$ref: "#/components/parameters/EvenIfNeeded"}]
      responses:
        "204": {description: It is gone.}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /stores/{store}/access:
    parameters: [{name: store, in: path, required: true, schema: {type: string}}]
    get:
      tags: [broker]
      operationId: getStoreAccess
      summary: Whether the caller may send results to a store of this node
      description: >-
        Other nodes ask this before they make offers. A store that doesn't exist looks like one that isn't for the caller.
      responses:
        "200":
          description: The answer, with the reason if it is no.
          content:
            application/json:
              schema:
                type: object
                required: [writable]
                properties:
                  writable: {type: boolean}
                  reason: {type: string}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /store-copies:
    post:
      tags: [sessions]
      operationId: copyStored
      summary: Copy a file or a directory between two places of one node, or a file from another node
      description: A long copy sends spaces before its answer, and reports a failure in the member error. It stops when the client goes.
      requestBody:
        description: Only for a file of another node, which this one fetches and verifies. The same request resumes it.
        content:
          application/json:
            schema:
              type: object
              required: [grant, bytes, sha256, modified]
              properties:
                grant: {type: string, description: "From POST /store-grants at the source's node, with this node as the copier."}
                bytes: {type: integer, format: int64}
                sha256:
                  type: string
                  description: >-
                    Or "follows", and the source's node hashes the file while it sends it. A copy that has had to resume then fails
                    at its end, and the same request with the checksum completes it.
                mode: {type: integer, description: The permission bits that the file gets.}
                modified: {type: string, format: date-time}
      parameters:
        - {name: from, in: query, required: true, description: "The source, as starling://NODE/STORE/PATH.", schema: {type: string}}
        - {name: to, in: query, required: true, description: "The name that it gets. Missing directories are made.", schema: {type: string}}
        - {name: node, in: query, description: "The node that has the target; the one that is asked, unless it is said.", schema: {type: string}}
        - {$ref: "#/components/parameters/Proposal"}
        - name: progress
          in: query
          description: For a file of another node, lines with the number of bytes that have arrived come before the answer, in the place of spaces.
          schema: {type: boolean, default: false}
        - {name: contents, in: query, description: "The target directory keeps its own mode and time.", schema: {type: boolean, default: false}}
        - {name: overwrite, in: query, description: "Which files at the target are replaced; all, unless it is said.", schema: {type: string, enum: [none, older]}}
      responses:
        "200":
          description: What was copied. The copy is whole only without error and omitted.
          content:
            application/json:
              schema:
                type: object
                required: [files, bytes]
                properties:
                  files: {type: integer}
                  bytes: {type: integer}
                  omitted: {type: array, items: {type: object, required: [name, reason], properties: {name: {type: string}, reason: {type: string}}}}
                  omittedCount: {type: integer}
                  kept: {type: integer, description: Files at the target that stay because of overwrite.}
                  error: {type: string}
                  unavailable: {type: boolean, description: "The error is an outage, and the same request resumes."}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /store-renames:
    post:
      tags: [sessions]
      operationId: renameStored
      summary: Rename a file or a directory, within a store or between two on one file system
      parameters:
        - {name: from, in: query, required: true, description: "The source, as starling://NODE/STORE/PATH.", schema: {type: string}}
        - {name: to, in: query, required: true, description: "The name that it gets, at the same node. Missing directories are made.", schema: {type: string}}
        - {name: node, in: query, description: "The node that has both; the one that is asked, unless it is said.", schema: {type: string}}
        - {$ref: "#/components/parameters/Proposal"}
        - {$ref: "#/components/parameters/EvenIfNeeded"}
      responses:
        "204": {description: It has the new name.}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /store-grants:
    post:
      tags: [broker]
      operationId: grantStores
      summary: Judge the places that a job names in this node's stores, and sign a grant for them
      description: Other nodes ask this before they make offers. Only the node that has the job can use the grant.
      parameters: [{name: node, in: query, description: "The node that has the stores; the one that is asked, unless it is said.", schema: {type: string}}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [owner, places]
              properties:
                owner: {type: string, description: "The job's user, as the record names her."}
                proposal: {type: string, description: The proposal that pays.}
                job: {type: string, format: uuid, description: "Absent: the first job that uses the grant."}
                runs: {type: boolean, description: The grant is for the runs of that job too.}
                copier: {type: string, description: "Asks for a grant without a job: this node may read the places for an hour, for POST /store-copies."}
                measure: {type: boolean, description: Look up the places that are read.}
                places:
                  type: array
                  items:
                    type: object
                    required: [location, use]
                    properties:
                      location: {type: string}
                      use: {type: string, enum: [read, write, mount]}
                      prefix: {type: boolean, description: All locations that begin like this.}
      responses:
        "200":
          description: A finding for each place, and a grant for those that weren't refused.
          content:
            application/json:
              schema:
                type: object
                required: [findings]
                properties:
                  grant: {type: string}
                  findings:
                    type: array
                    items:
                      type: object
                      properties: {refused: {type: boolean}, absent: {type: boolean}, exists: {type: boolean}, reason: {type: string}, bytes: {type: integer, format: int64}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /stores/{store}/size:
    parameters: [{name: store, in: path, required: true, schema: {type: string}}]
    get:
      tags: [broker]
      operationId: getStoredSize
      summary: How large a file or directory in a store of this node is
      description: Nodes of older releases ask this to place a session beside its data. A directory counts as a tar archive of it.
      parameters: [{name: path, in: query, schema: {type: string}, description: "That of a directory ends with a slash."}]
      responses:
        "200":
          description: The size.
          content:
            application/json: {schema: {type: object, required: [bytes], properties: {bytes: {type: integer, format: int64}}}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /stores/{store}/matches:
    parameters: [{name: store, in: path, required: true, schema: {type: string}}]
    get:
      tags: [broker]
      operationId: matchStored
      summary: The paths below a directory in a store of this node that match a pattern
      description: Other nodes ask this for an array with a run for each file.
      parameters:
        - {name: path, in: query, schema: {type: string}, description: "The directory."}
        - {name: pattern, in: query, schema: {type: string}, description: "As in a shell; absent: *."}
      responses:
        "200":
          description: The paths, sorted. Those of directories end with a slash.
          content:
            application/json: {schema: {type: object, required: [paths], properties: {paths: {type: array, items: {type: string}}}}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /offersets/{uuid}:
    parameters: [{$ref: "#/components/parameters/PathUUID"}]
    get:
      tags: [broker]
      operationId: getOfferSet
      summary: An offer set as it stands
      responses:
        "200":
          description: The offer set; offers that have expired or were rejected say so.
          content:
            application/json: {schema: {$ref: "#/components/schemas/OfferSet"}}
            application/yaml: {schema: {$ref: "#/components/schemas/OfferSet"}}
            application/xml: {schema: {$ref: "#/components/schemas/OfferSet"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /sessions/{uuid}:
    parameters: [{$ref: "#/components/parameters/PathJob"}]
    get:
      tags: [broker]
      operationId: getSession
      summary: A session as it stands
      responses:
        "200": {$ref: "#/components/responses/SessionAnswer"}
        default: {$ref: "#/components/responses/ProblemAnswer"}
    post:
      tags: [broker]
      operationId: updateSession
      summary: Accept, reject, cancel, extend, hold or release a session
      description: >-
        `meta.options` of the session lists what may be done with it now. One that hasn't begun can have more time: a
        string-value update of `/schedule/available/duration`, as PT3H, says how much in all. The answer is 409 where
        others have booked what follows, and says until when the session could go on.

        A string-value update of `/request` changes what a waiting session asks for; its value is a `Change` in JSON. The
        session is placed again. The answer is 409, and nothing changes, if no site would take it. For the owner only.

        An enum-value update of `/queue` changes a waiting session's place. HOLD keeps it from starting, and gives up its
        reservation; RELEASE puts it back into the queue; FRONT (operators) puts it before all but urgent jobs. Only an
        operator releases what an operator has held. For an array, HOLD and RELEASE apply to its waiting and future runs.

        The managers of the proposal that pays may cancel, hold and release. They are answered with a summary of the session.
        Only managers and operators release what a manager has held.
      parameters:
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {name: Starling-Reason, in: header, description: "Why the session is cancelled or held, for its owner and the audit trail: at most 200 bytes, percent-encoded.", schema: {type: string}}
      requestBody:
        required: true
        content:
          application/json: {schema: {$ref: "#/components/schemas/Update"}}
          application/yaml: {schema: {$ref: "#/components/schemas/Update"}}
          application/xml: {schema: {$ref: "#/components/schemas/Update"}}
      responses:
        "200": {$ref: "#/components/responses/SessionAnswer"}
        "409":
          description: >-
            The session, which the update does not fit; its messages say why. A client whose Accept header also names
            application/problem+json gets a problem document instead.
          content:
            application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}
            application/json: {schema: {$ref: "#/components/schemas/Session"}}
            application/yaml: {schema: {$ref: "#/components/schemas/Session"}}
            application/xml: {schema: {$ref: "#/components/schemas/Session"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}

  /sessions:
    get:
      tags: [sessions]
      operationId: listSessions
      summary: Your sessions at all sites, newest first
      description: >-
        The node that is asked asks the others on your behalf, and each lists what you may
        see there: an operator of one site is nobody in particular at another. What a site
        has that doesn't answer in time (placement.deadline) is missing, and a message
        names the site. A page of large sessions ends before its limit, at about 1 MiB plus
        12 KiB for each session asked for; only a page without `next` is the last.
      parameters:
        - name: phase
          in: query
          description: Only these phases; may be repeated, or hold several with commas.
          schema: {type: array, items: {$ref: "#/components/schemas/SessionPhase"}}
        - {name: owner, in: query, description: "Whose sessions; for operators and auditors, and with `proposal` for its members.", schema: {type: string}}
        - {name: proposal, in: query, description: "Only sessions that this proposal pays for: your own, and those that other members have shared. Its managers get a summary of each of the others.", schema: {type: string}}
        - {name: name, in: query, description: "Only sessions of this name.", schema: {type: string}}
        - {name: kind, in: query, description: "Only sessions that run this kind of executable: `process`, `docker-container`.", schema: {type: string}}
        - {name: key, in: query, description: "Only the job that you have submitted at this node with this Idempotency-Key. The other filters don't apply then.", schema: {type: string}}
        - {name: namePrefix, in: query, description: "Only sessions whose name begins so.", schema: {type: string}}
        - {name: label, in: query, description: "Only tasks with this label: `name=value`, or `name=` for any value, each escaped as in a URL; may be repeated.", schema: {type: array, items: {type: string}}}
        - {name: since, in: query, description: "Created at or after.", schema: {type: string, format: date-time}}
        - {name: until, in: query, description: "Created before.", schema: {type: string, format: date-time}}
        - {name: partOf, in: query, description: "Only the parts of this session: the runs of an array. A job with `after` is listed as its own run once it is placed.", schema: {$ref: "#/components/schemas/UUID"}}
        - {name: part, in: query, description: "Of parts only those of this name: an array's run by its index.", schema: {type: string}}
        - {name: parts, in: query, description: "The parts of all sessions, too. Without this and `partOf` they are left out.", schema: {type: boolean}}
        - {name: here, in: query, description: "Only those of the node that is asked.", schema: {type: boolean}}
        - {name: brief, in: query, description: "Of each session only its UUID, name, phase and exit code.", schema: {type: boolean}}
        - {name: rows, in: query, description: "Of each session only what a table shows: also when it was created, where, by whom, and what it runs. Operators also get the size and start of those that have not ended.", schema: {type: boolean}}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Cursor"}
      responses:
        "200":
          description: A page of sessions, or, as rows, what a table shows of each.
          headers:
            Link: {description: "Of rows, the path of the next page, if there is one: rel is next.", schema: {type: string}}
          content:
            application/json: {schema: {$ref: "#/components/schemas/SessionList"}}
            application/yaml: {schema: {$ref: "#/components/schemas/SessionList"}}
            application/xml: {schema: {$ref: "#/components/schemas/SessionList"}}
            application/vnd.starling.rows+json: {schema: {$ref: "#/components/schemas/SessionRows"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /queue:
    get:
      tags: [sessions]
      operationId: listQueue
      summary: What waits at each site, in order
      description: >-
        A user gets her own jobs, and counts of all. Operators and auditors get everybody's, at the sites where they have that
        role. Messages name the sites that don't answer or run an older release.
      parameters: [{$ref: "#/components/parameters/SiteQuery"}, {$ref: "#/components/parameters/UserQuery"}, {$ref: "#/components/parameters/SiteLimit"}]
      responses:
        "200":
          description: The queue of each site.
          content:
            application/json: {schema: {$ref: "#/components/schemas/QueueList"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /shares:
    get:
      tags: [sessions]
      operationId: listShares
      summary: Shares, usage and standing at each site
      description: >-
        A user gets her own accounts and those above them. Operators and auditors get all, at the sites where they have that
        role. Accounts without usage or jobs are left out. Messages name the sites that don't answer or run an older release.
      parameters: [{$ref: "#/components/parameters/SiteQuery"}, {$ref: "#/components/parameters/UserQuery"}, {$ref: "#/components/parameters/SiteLimit"}]
      responses:
        "200":
          description: The shares of each site.
          content:
            application/json: {schema: {$ref: "#/components/schemas/ShareList"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /sessions/{uuid}/events:
    parameters: [{$ref: "#/components/parameters/PathJob"}]
    get:
      tags: [sessions]
      operationId: watchSession
      summary: What has happened to a session, then what happens
      description: >-
        Server-sent events, each with its sequence number as id and an Event as
        data. The stream ends after the session has; the last event is then of
        type "end". A client that lost the connection names the last id it has.
      parameters:
        - {name: after, in: query, description: "Only events after this id.", schema: {type: integer, minimum: 0}}
        - {name: Last-Event-ID, in: header, description: "The same, as browsers send it.", schema: {type: integer, minimum: 0}}
      responses:
        "200":
          description: The events.
          content:
            text/event-stream: {schema: {$ref: "#/components/schemas/Event"}}
        "204": {description: The session has ended and there is nothing after that id.}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /sessions/{uuid}/stdout:
    parameters: [{$ref: "#/components/parameters/PathJob"}]
    get:
      tags: [sessions]
      operationId: getStdout
      summary: What the program has written to its standard output
      parameters: [{$ref: "#/components/parameters/Follow"}, {$ref: "#/components/parameters/OfAttempt"}, {$ref: "#/components/parameters/RangeHeader"}]
      responses:
        "200": {$ref: "#/components/responses/Text"}
        "206": {$ref: "#/components/responses/Text"}
        "304": {description: It is still what you have.}
        "416": {description: There is no such range.}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /sessions/{uuid}/stderr:
    parameters: [{$ref: "#/components/parameters/PathJob"}]
    get:
      tags: [sessions]
      operationId: getStderr
      summary: What the program has written to its standard error
      parameters: [{$ref: "#/components/parameters/Follow"}, {$ref: "#/components/parameters/OfAttempt"}, {$ref: "#/components/parameters/RangeHeader"}]
      responses:
        "200": {$ref: "#/components/responses/Text"}
        "206": {$ref: "#/components/responses/Text"}
        "304": {description: It is still what you have.}
        "416": {description: There is no such range.}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /sessions/{uuid}/results:
    parameters: [{$ref: "#/components/parameters/PathJob"}]
    post:
      tags: [sessions]
      operationId: sendResults
      summary: Send results that have not arrived
      description: >-
        Results that a place doesn't take stay at the session's site as long as other files. This has them sent again, to
        where the request says, and runs nothing. A session that has ended stays in its phase; its messages and events
        tell what becomes of the files. While results are still being sent, the next try is made at once. The answer is
        409 where nothing is left to send.
      responses:
        "200": {$ref: "#/components/responses/SessionAnswer"}
        default: {$ref: "#/components/responses/ProblemAnswer"}
    delete:
      tags: [sessions]
      operationId: deleteResults
      summary: Delete the results of a session that has ended
      description: >-
        Deletes the files of all its attempts. Its output, history and provenance stay, and requests for its files are
        answered with 410. The answer is 409 while a job at any site needs them, while they are being sent, and for an
        array: name one of its runs at each site, with `siblings`. A rerun needs the runs that it kept until the results
        of its own completed runs are deleted.
      parameters:
        - {name: siblings, in: query, description: "Also those that its site has of the other ended runs or steps of its array or workflow.", schema: {type: boolean}}
        - {$ref: "#/components/parameters/EvenIfNeeded"}
      responses:
        "200":
          description: What was deleted.
          content:
            application/json:
              schema:
                type: object
                required: [jobs, bytes]
                properties:
                  jobs: {type: integer}
                  bytes: {type: integer}
                  messages: {type: array, items: {type: string}, description: "Files that stay, since they lie in kept storage."}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /sessions/{uuid}/rerun:
    parameters: [{$ref: "#/components/parameters/PathJob"}]
    post:
      tags: [sessions]
      operationId: rerunSession
      summary: Run a session that has ended again, or the failed runs of an array
      description: >-
        Makes a new session with the same name, request, sites, priority and proposal, as POST /direct does. For the owner
        only. With `failed`, the new array makes only the runs that have not completed, and counts the others as its own:
        its counts, `GET /sessions?partOf=` and `session:UUID` cover all runs. The answer is 409 if the session has not
        ended, is a workflow, or has nothing that failed. The body is optional.
      parameters:
        - {name: failed, in: query, description: "Leave out what has completed.", schema: {type: boolean}}
        - {$ref: "#/components/parameters/IdempotencyKey"}
      requestBody:
        required: false
        content:
          application/json:
            schema:
              type: object
              properties:
                change: {$ref: "#/components/schemas/Change"}
                synced:
                  description: Jobs of `workdir:` locations that are no longer inherited, since the uploaded directory has their changes.
                  type: array
                  items: {type: string}
                uploads:
                  description: Files and directories that were uploaded again, each by the locations of its parts.
                  type: array
                  items:
                    type: object
                    required: [from, to]
                    properties:
                      run: {type: integer, description: "The index of the run whose item it is. Absent: it is among the data."}
                      from: {type: array, items: {type: string}}
                      to: {type: array, items: {type: string}}
      responses:
        "303": {$ref: "#/components/responses/SessionAnswer"}
        "400":
          description: A session that has FAILED and says why there is no offer, as at POST /direct; or a problem.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Refusal"}}
            application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /sessions/{uuid}/provenance:
    parameters: [{$ref: "#/components/parameters/PathJob"}]
    get:
      tags: [sessions]
      operationId: getProvenance
      summary: How a job's results were made
      description: >-
        The ro-crate-metadata.json of a Process Run Crate, without secrets. Entities whose ids begin with `#gap-` say what it
        lacks. The status is 409 until the job has ended.
      parameters:
        - {name: local, in: query, schema: {type: integer}, description: "For other nodes: up to so many jobs that this node knows of, in an internal form."}
      responses:
        "200":
          description: The crate's metadata.
          content:
            application/ld+json: {schema: {type: object, required: ["@context", "@graph"], additionalProperties: true}}
            application/json: {schema: {type: object, required: [jobs], additionalProperties: true}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /sessions/{uuid}/submission:
    parameters: [{$ref: "#/components/parameters/PathJob"}]
    get:
      tags: [sessions]
      operationId: getSubmission
      summary: How a session was submitted
      description: For its owner only. The node that reruns a session reads this.
      parameters:
        - {name: copy, in: query, schema: {type: boolean}, description: "Ask the node that keeps a copy of the request, in place of the session's own."}
      responses:
        "200":
          description: The request, and what its headers said.
          content:
            application/json:
              schema:
                type: object
                required: [request, phase]
                properties:
                  request: {type: object, additionalProperties: true, description: "As POST /direct takes it."}
                  phase: {type: string}
                  sites: {type: array, items: {type: string}}
                  priority: {type: string}
                  placement: {type: string}
                  noRestart: {type: boolean}
                  neverSubmitted: {type: boolean, description: "It is a run that was cancelled before its array had submitted it."}
                  retryWithMore: {type: integer}
                  retries: {type: integer}
                  retryOn: {type: array, items: {type: integer}}
                  requeue: {type: boolean}
                  crate: {type: boolean}
                  shared: {type: boolean}
                  proposal: {type: string}
                  uploadsAt: {type: string, description: "A node that has had a copy of the session's uploads."}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /sessions/{uuid}/explanation:
    parameters: [{$ref: "#/components/parameters/PathJob"}]
    get:
      tags: [sessions]
      operationId: explainSession
      summary: What became of a session, and why it waited
      description: >-
        Each phase, how long it took, and for what reasons, as far as that is on record: which resources were taken until
        its start, and by how many others, when no executor asked, how long each datum took, which
        attempts came to nothing and why, when the node was down. Any node answers; one that can't reach the session's
        tells what the record of its attempts says, as does the session's node when it keeps it no longer, and both name
        what they don't know.
      responses:
        "200":
          description: The explanation.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Explanation"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /sessions/{uuid}/cost:
    parameters: [{$ref: "#/components/parameters/PathJob"}]
    get:
      tags: [sessions]
      operationId: getCost
      summary: What a session has cost
      description: >-
        The charges of all its attempts that the caller may see, with those of an array's runs or a workflow's steps. The runs that a rerun has kept
        are included. An array of more than 20,000 runs gets a 409.
      responses:
        "200":
          description: The cost.
          content:
            application/json:
              schema:
                type: object
                required: [answer, charged, final]
                properties:
                  answer: {type: string, description: "The cost in a sentence."}
                  charged: {type: array, items: {type: object, properties: {amount: {type: string}, unit: {type: string}}}}
                  final: {type: boolean, description: "False before the session's end, and while charges are missing."}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /sessions/{uuid}/usage:
    parameters: [{$ref: "#/components/parameters/PathJob"}]
    get:
      tags: [sessions]
      operationId: getUsage
      summary: What a session has booked, and what it has used over time
      description: >-
        Measured memory and CPU of its last attempt, while it runs and afterwards. A running session's numbers are renewed
        every few seconds at first, later about twice a minute. Where nothing was measured there is no usage, and reason says why.
        An array has none of its own: each of its runs has.
      responses:
        "200":
          description: The usage.
          content:
            application/json: {schema: {$ref: "#/components/schemas/SessionUsage"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /sessions/{uuid}/files:
    parameters: [{$ref: "#/components/parameters/PathJob"}]
    get:
      tags: [sessions]
      operationId: listFiles
      summary: The files that a session has written
      description: Without a limit all are listed. More than 20,000 are a 400 then.
      parameters:
        - {$ref: "#/components/parameters/OfAttempt"}
        - {name: limit, in: query, description: "How many results a page has; 1000 at most.", schema: {type: integer, minimum: 1}}
        - {name: after, in: query, description: "The path after which the page begins, as in next.", schema: {type: string}}
      responses:
        "200":
          description: All of them, or a page.
          content:
            application/json: {schema: {$ref: "#/components/schemas/FileList"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /sessions/{uuid}/manifest:
    parameters: [{$ref: "#/components/parameters/PathJob"}]
    get:
      tags: [sessions]
      operationId: getManifest
      summary: All results of a session, with directories, links, modes and times
      description: |
        One line for each, as docs/executor.md describes. It is a 404 while the attempt runs, and where its executor makes none.
      parameters: [{$ref: "#/components/parameters/OfAttempt"}, {$ref: "#/components/parameters/RangeHeader"}]
      responses:
        "200": {$ref: "#/components/responses/Bytes"}
        "206": {$ref: "#/components/responses/Bytes"}
        "304": {description: It is still what you have.}
        "416": {description: There is no such range.}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /sessions/{uuid}/pack:
    parameters: [{$ref: "#/components/parameters/PathJob"}]
    get:
      tags: [sessions]
      operationId: getPack
      summary: The content of a session's small files, in one piece
      description: |
        Each file of the manifest that has a checksum and at most 1 MiB lies at its offset.
      parameters: [{$ref: "#/components/parameters/OfAttempt"}, {$ref: "#/components/parameters/RangeHeader"}]
      responses:
        "200": {$ref: "#/components/responses/Bytes"}
        "206": {$ref: "#/components/responses/Bytes"}
        "304": {description: It is still what you have.}
        "416": {description: There is no such range.}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /sessions/{uuid}/bundle:
    parameters: [{$ref: "#/components/parameters/PathJob"}]
    get:
      tags: [sessions]
      operationId: getBundle
      summary: The small results and outputs of many sessions of one node
      description: |
        A shortcut that saves a round trip for each run of an array. The sessions share 2 MiB equally. A part is there whole or
        not at all: what is too large or can't be read is left out, and so are the results of an attempt that has not ended, and all
        sessions from the first on that the caller may not read. Ask for those at their own paths.
      parameters:
        - {name: with, in: query, description: "The UUIDs of up to 127 more sessions of the same node, separated by commas.", schema: {type: string}}
        - name: parts
          in: query
          description: >-
            What is wanted of each, separated by commas: `list` (of its results), `files` (that list, the manifest and the pack),
            `stdout`, `stderr`, `changes` (to its working directory).
          schema: {type: string}
      responses:
        "200":
          description: The sessions, by their UUIDs.
          content:
            application/json:
              schema:
                type: object
                required: [jobs]
                properties:
                  jobs:
                    type: object
                    additionalProperties:
                      type: object
                      properties:
                        list: {$ref: "#/components/schemas/FileList"}
                        content:
                          type: object
                          description: "`manifest`, `pack`, `stdout`, `stderr` and `changes`, in base64."
                          additionalProperties: {type: string}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /sessions/{uuid}/files/{name}:
    parameters:
      - {$ref: "#/components/parameters/PathJob"}
      - {name: name, in: path, required: true, description: "The file's name as it is listed; its slashes stay as they are.", schema: {type: string}}
    get:
      tags: [sessions]
      operationId: getFile
      summary: One file
      parameters: [{$ref: "#/components/parameters/OfAttempt"}, {$ref: "#/components/parameters/RangeHeader"}]
      responses:
        "200": {$ref: "#/components/responses/Bytes"}
        "206": {$ref: "#/components/responses/Bytes"}
        "304": {description: It is still what you have.}
        "416": {description: There is no such range.}
        default: {$ref: "#/components/responses/ProblemAnswer"}

  /software:
    get:
      tags: [sessions]
      operationId: searchSoftware
      summary: The programs that a request can name instead of an image
      description: |
        A docker-container, singularity-container, notebook or step can have NAME@VERSION for the location of its image, such as
        ska:wsclean@3.4, or the name alone for the newest stable version. The list is that of the services that the node asks. One
        that doesn't answer is in it as it was the last time, and messages say so.
      parameters:
        - {name: search, in: query, description: "What stands in the name or the description; absent is everything.", schema: {type: string, maxLength: 512}}
      responses:
        "200":
          description: What there is, by name, the newest version first.
          content:
            application/json: {schema: {$ref: "#/components/schemas/SoftwareList"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
    post:
      tags: [sessions]
      operationId: registerSoftware
      summary: Have a service list an image
      description: SRCNet's software discovery takes none in this way; the image discovery API does.
      requestBody:
        required: true
        content:
          application/json: {schema: {$ref: "#/components/schemas/SoftwareRegistration"}}
      responses:
        "201":
          description: The image is listed.
          content:
            application/json: {schema: {$ref: "#/components/schemas/SoftwareRegistration"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}

  /uploads:
    get:
      tags: [sessions]
      operationId: getUploads
      summary: How much you may send to this node for your sessions
      description: |
        Files that are sent here can be data of your sessions at every site of the federation, as a simple data resource with
        the location LOCATION + SHA256 + "/" + NAME. It is staged under that name. A name that ends with a slash is a
        directory's, and the file a tar archive of what is in it: files, directories and symbolic links.
        Without a name it is an archive of what is to lie in the volume itself.
      responses:
        "200":
          description: What is taken, and what you have here.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Uploads"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
    delete:
      tags: [sessions]
      operationId: deleteUploads
      summary: Delete what you have sent to this node, unless a session needs it
      description: |
        Parts of broken uploads go too, and the node's copies of your files at other nodes. A file stays if a session that hasn't
        ended, or an open offer, names it at any node. While a node of the federation doesn't answer, only the parts of broken
        uploads are deleted, and the answer is 503.
      responses:
        "200":
          description: What was deleted, and what stays.
          content:
            application/json: {schema: {$ref: "#/components/schemas/DeletedUploads"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /uploads/{sha256}:
    parameters:
      - {name: sha256, in: path, required: true, description: "Of the whole file.", schema: {type: string, pattern: "^[0-9a-f]{64}$"}}
    get:
      tags: [sessions]
      operationId: getUpload
      summary: A file that you have sent
      description: HEAD tells whether it is there already, and keeps it for another while.
      parameters: [{$ref: "#/components/parameters/RangeHeader"}]
      responses:
        "200": {$ref: "#/components/responses/Bytes"}
        "206": {$ref: "#/components/responses/Bytes"}
        "304": {description: It is still what you have.}
        "416": {description: There is no such range.}
        default: {$ref: "#/components/responses/ProblemAnswer"}
    delete:
      tags: [sessions]
      operationId: deleteUpload
      summary: Delete a file that you have sent, or the part of it that has arrived
      description: |
        Refused if a session that hasn't ended, or an open offer, names it at any node (409), and while a node of the federation
        doesn't answer (503).
      responses:
        "204": {description: It is gone.}
        default: {$ref: "#/components/responses/ProblemAnswer"}
    put:
      tags: [sessions]
      operationId: sendUpload
      summary: Send a file, or a piece of one
      description: |
        What the node has already is skipped, and a piece that would leave a gap isn't taken: the answer says where to go on, so
        that an empty piece asks. The file is there once all of it is, with this checksum; one that differs is thrown away (400).
        One that is too large, or for which you have no room left, is refused (413).
      parameters:
        - {name: offset, in: query, description: "Of the piece's first byte in the file.", schema: {type: integer, minimum: 0, default: 0}}
        - {name: bytes, in: query, description: "Of the whole file; the Content-Length unless it is said, so a chunked body needs it.", schema: {type: integer, minimum: 0}}
        - name: sample
          in: query
          description: >-
            Sends a file before its checksum is known. The path then has a provisional name of 64 hexadecimal digits, and this is the SHA-256
            of the file's first 64 KiB followed by its last 64 KiB. If you have an upload of that size and sample, nothing is taken, and the
            answer has similar: compute the checksum, and ask by HEAD.
          schema: {type: string, pattern: "^[0-9a-f]{64}$"}
        - name: from
          in: query
          description: With bytes and an empty body, verifies all that was sent under this provisional name, and gives it the path's checksum.
          schema: {type: string, pattern: "^[0-9a-f]{64}$"}
      requestBody:
        required: true
        content:
          application/octet-stream: {schema: {type: string, format: binary}}
      responses:
        "200":
          description: How much of the file is there.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Received"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}

  /home:
    get:
      tags: [sessions]
      operationId: findHome
      summary: Leads to your home, /home/
      responses:
        "308": {description: With the address in Location.}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /home/{name}:
    parameters:
      - {name: name, in: path, required: true, description: "The path of a file, with its slashes as they are; that of a directory ends with one.", schema: {type: string}}
      - {name: node, in: query, description: "The node that has it; the one that is asked, unless it is said.", schema: {type: string}}
    get:
      tags: [sessions]
      operationId: getHome
      summary: A file in your home at a node, or what a directory has
      description: |
        You have a home at every node, which nobody else can read. Sessions at every site can read what is there, and send their
        results there: its location is starling://NODE/home/PATH.
      parameters:
        - {name: archive, in: query, description: "Of a directory: all that is in it, as a tar archive.", schema: {type: boolean, default: false}}
        - {name: after, in: query, description: "Of a directory: only names after this one.", schema: {type: string}}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/RangeHeader"}
      responses:
        "200":
          description: The file; or, for a directory, a list in JSON.
          headers:
            ETag: {description: "Another one, once the file has changed.", schema: {type: string}}
            Content-Disposition: {description: "The name to save it under.", schema: {type: string}}
          content:
            application/octet-stream: {schema: {type: string, format: binary}}
            application/json: {schema: {$ref: "#/components/schemas/HomeList"}}
        "206": {$ref: "#/components/responses/Bytes"}
        "304": {description: It is still what you have.}
        "416": {description: There is no such range.}
        default: {$ref: "#/components/responses/ProblemAnswer"}
    put:
      tags: [sessions]
      operationId: putHome
      summary: Write a file, or make a directory
      description: |
        The directories above it are made, too. A file appears, or replaces what was there, once all of it has come. One that is too
        large, or for which you have no room left, is refused (413).
      requestBody:
        required: true
        content:
          application/octet-stream: {schema: {type: string, format: binary}}
      responses:
        "200":
          description: It is there.
          content:
            application/json: {schema: {$ref: "#/components/schemas/HomeFile"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
    delete:
      tags: [sessions]
      operationId: deleteHome
      summary: Remove a file, or a directory with all that is in it
      parameters: [{$ref: "#/components/parameters/EvenIfNeeded"}]
      responses:
        "204": {description: It is gone.}
        default: {$ref: "#/components/responses/ProblemAnswer"}

  /sessions/{uuid}/shell:
    parameters: [{$ref: "#/components/parameters/PathJob"}]
    get:
      tags: [sessions]
      operationId: openShell
      summary: Run a command inside a running job
      description: |
        A WebSocket to the job's executor, for the job's owner alone. Its binary messages are a stream of frames, which
        "Shells" in docs/executor.md describes. A request with the header Origin is refused, so web pages can't use it.
        409: the job doesn't run yet, or its executor has no shells. 410: it has ended.
      responses:
        "101": {description: The executor has connected.}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /sessions/{uuid}/links/{connector}:
    parameters:
      - {$ref: "#/components/parameters/PathUUID"}
      - {$ref: "#/components/parameters/PathConnector"}
    post:
      tags: [sessions]
      operationId: linkConnector
      summary: A one-time link for a browser
      description: |
        A browser sends no bearer token. Who follows this link first, within a minute, gets a cookie that opens this
        connector, and nothing else, as long as the session lasts. It leads by way of the node that is asked, whichever has
        the session. Where that node has a host for each connector, the program is seen there from the root on.
      responses:
        "201":
          description: The link.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Link"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /sessions/{uuid}/links/{connector}/{secret}:
    parameters:
      - {$ref: "#/components/parameters/PathUUID"}
      - {$ref: "#/components/parameters/PathConnector"}
      - {name: secret, in: path, required: true, description: "As the link has it.", schema: {type: string}}
    get:
      tags: [sessions]
      operationId: enterConnector
      summary: Follow a one-time link
      security: [{}]
      responses:
        "303": {description: "The cookie is set, and Location is the connector."}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /sessions/{uuid}/connect/{connector}:
    parameters:
      - {$ref: "#/components/parameters/PathUUID"}
      - {$ref: "#/components/parameters/PathConnector"}
    get:
      tags: [sessions]
      operationId: connectFrom
      summary: The connector with a slash at its end
      responses:
        "308": {description: Location has it.}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /sessions/{uuid}/connect/{connector}/{name}:
    parameters:
      - {$ref: "#/components/parameters/PathUUID"}
      - {$ref: "#/components/parameters/PathConnector"}
      - {name: name, in: path, required: true, description: "Any path of the program's, or none; its slashes stay as they are.", schema: {type: string}}
    get: &connect
      tags: [sessions]
      summary: Talk to what runs in the session
      description: |
        Requests and WebSockets are led to the program that the session's executor has reported as a connector, for the
        session's owner alone: by bearer token, or by the cookie of a one-time link. The program sees
        neither. It is told how it is seen by X-Forwarded-Host, -Proto, -For and -Prefix. Location and Set-Cookie are
        translated. When the session has ended the answer is 410; while the program doesn't answer, 502. Any node leads to
        what runs at another.
      responses:
        "200": {description: "Whatever the program answers, as this or any other status."}
        default: {$ref: "#/components/responses/ProblemAnswer"}
    post: *connect
    put: *connect
    patch: *connect
    delete: *connect
    options: *connect

  /executors:
    get:
      tags: [despatch]
      operationId: listExecutors
      summary: The node's executors
      responses:
        "200":
          description: All of them.
          content:
            application/json: {schema: {$ref: "#/components/schemas/ExecutorList"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
    post:
      tags: [despatch]
      operationId: register
      summary: Register an executor, or renew its registration
      requestBody:
        required: true
        content:
          application/json: {schema: {$ref: "#/components/schemas/Registration"}}
      responses:
        "200": {$ref: "#/components/responses/RegisteredAnswer"}
        "201": {$ref: "#/components/responses/RegisteredAnswer"}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /executors/{uuid}:
    parameters: [{$ref: "#/components/parameters/PathUUID"}]
    delete:
      tags: [despatch]
      operationId: signOff
      summary: Sign off, so that what waits for this executor goes to others
      description: What it runs goes on, and is reported as before. Registering again takes it back.
      responses:
        "204": {description: The executor gets no more work.}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /executors/{uuid}/despatch:
    parameters: [{$ref: "#/components/parameters/PathUUID"}]
    post:
      tags: [despatch]
      operationId: despatch
      summary: Ask for work
      parameters: [{$ref: "#/components/parameters/Wait"}]
      requestBody:
        required: false
        content:
          application/json: {schema: {$ref: "#/components/schemas/Poll"}}
      responses:
        "200":
          description: Work, and the lease on it.
          headers:
            Starling-Unwanted: {description: "Of the attempts that the poll lists: those to be stopped, with commas.", schema: {type: string}}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Despatch"}}
        "204":
          description: Nothing for you now.
          headers:
            Starling-Reasons: {description: "Why, counted: not-yet=3, too-large=1", schema: {type: string}}
            Starling-Unwanted: {description: "Of the attempts that the poll lists: those to be stopped, with commas.", schema: {type: string}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /executors/{uuid}/estimates:
    parameters: [{$ref: "#/components/parameters/PathUUID"}]
    post:
      tags: [despatch]
      operationId: estimate
      summary: Say when jobs would start in a batch system, and wait for more to estimate
      parameters: [{$ref: "#/components/parameters/Wait"}]
      requestBody:
        required: true
        content:
          application/json: {schema: {$ref: "#/components/schemas/Estimates"}}
      responses:
        "200":
          description: The shapes of jobs that users ask for; none if the time is up.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Shapes"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /history/{ref}/shells/{shell}:
    parameters:
      - {$ref: "#/components/parameters/Ref"}
      - {name: shell, in: path, required: true, description: "One of the shells in the answer to a report.", schema: {type: string}}
    get:
      tags: [despatch]
      operationId: joinShell
      summary: Connect to a user who waits for a shell
      description: The executor's end of the WebSocket at /sessions/{uuid}/shell. The answer is 410 if she has gone.
      parameters:
        - {name: fence, in: query, required: true, description: "Of the despatch.", schema: {type: integer, minimum: 1}}
      responses:
        "101": {description: The user's frames follow.}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /history/{ref}/updates:
    parameters: [{$ref: "#/components/parameters/Ref"}]
    get:
      tags: [record]
      operationId: listUpdates
      summary: What was reported of an attempt, in order, as it was recorded
      description: >-
        An entry shows a thousand exposures and a thousand files at most; here are all. Progress is not here: of that the
        entry has the latest.
      parameters:
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Consistency"}
      responses:
        "200":
          description: A page of updates, the first reported first.
          headers:
            Starling-Applied: {$ref: "#/components/headers/Applied"}
            Starling-Age: {$ref: "#/components/headers/Age"}
            Starling-Pending: {$ref: "#/components/headers/Pending"}
          content:
            application/json: {schema: {$ref: "#/components/schemas/UpdateList"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
    post:
      tags: [despatch]
      operationId: report
      summary: Report what an attempt does
      description: >-
        Every report renews the lease. With a wait the answer is held back until
        there is an order for the executor. Of an attempt that has sent 100,000
        updates no further log lines are kept; the answer is the same.
      parameters: [{$ref: "#/components/parameters/Wait"}]
      requestBody:
        required: true
        content:
          application/json: {schema: {$ref: "#/components/schemas/Updates"}}
      responses:
        "200":
          description: What became of them; and the order to stop, if there is one.
          content:
            application/json: {schema: {$ref: "#/components/schemas/UpdatesAnswer"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /history/{ref}/completion:
    parameters: [{$ref: "#/components/parameters/Ref"}]
    post:
      tags: [despatch]
      operationId: complete
      summary: Report how an attempt ended and what it used
      requestBody:
        required: true
        content:
          application/json: {schema: {$ref: "#/components/schemas/Completion"}}
      responses:
        "200":
          description: >-
            The history entry; the same report again is marked as a duplicate. Where files have no location and were not
            sent whole, messages names them.
          content:
            application/json: {schema: {$ref: "#/components/schemas/CompletionAnswer"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}

  /history/{ref}/files:
    parameters: [{$ref: "#/components/parameters/Ref"}]
    put:
      tags: [despatch]
      operationId: sendArchive
      summary: Send many small files in one archive
      description: >-
        A tar archive of plain files and directories: at most 1000 files of at most 1 MiB each. They are there as if each had
        been sent whole. What came before an error stays, and the same archive may be sent again.
      parameters:
        - {name: fence, in: query, required: true, description: "Of the despatch.", schema: {type: integer, minimum: 1}}
      requestBody:
        required: true
        content:
          application/x-tar: {schema: {type: string, format: binary}}
      responses:
        "200":
          description: How many files came, and their bytes in all. The lease is renewed.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Received"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /history/{ref}/files/{name}:
    parameters:
      - {$ref: "#/components/parameters/Ref"}
      - {name: name, in: path, required: true, description: "As the completion lists it. It may hold slashes.", schema: {type: string}}
    put:
      tags: [despatch]
      operationId: sendFile
      summary: Send a piece of a file that an attempt has written
      description: |
        For executors with which the node shares no file system. What the node has already is skipped, and a piece that would leave a gap isn't taken: the answer says where to go on, so
        that an empty piece asks. With bytes and sha256, which are the whole file's, it is whole once all is there; one that differs is thrown away (400). Without, it is the file so far:
        what a program prints, while it runs. The files of an attempt have as much room as its session has booked storage, and 1 GiB at least (413); while the node has no room, the
        answer is 503. Send files before the completion, and list them in it without a location.

        With the role checkpoint it is a tar archive of $STARLING_CHECKPOINT, which needs bytes and sha256 and is not listed. Once whole, it replaces the session's previous
        checkpoint. It counts as an upload of the session's user, and a node without room for it answers 413.
      parameters:
        - {name: fence, in: query, required: true, description: "Of the despatch.", schema: {type: integer, minimum: 1}}
        - {name: role, in: query, schema: {type: string, enum: [output, stdout, stderr, manifest, pack, checkpoint], default: output}}
        - {name: offset, in: query, description: "Of the piece's first byte in the file.", schema: {type: integer, minimum: 0, default: 0}}
        - {name: bytes, in: query, description: "Of the whole file.", schema: {type: integer, minimum: 0}}
        - {name: sha256, in: query, description: "Of the whole file.", schema: {type: string, pattern: "^[0-9a-f]{64}$"}}
      requestBody:
        required: true
        content:
          application/octet-stream: {schema: {type: string, format: binary}}
      responses:
        "200":
          description: How much of the file is there. The lease is renewed.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Received"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}

  /history/{ref}/data/{name}:
    parameters:
      - {$ref: "#/components/parameters/Ref"}
      - {name: name, in: path, required: true, description: "The id of an action that stages data, and a name, as the despatch has them.", schema: {type: string}}
    get:
      tags: [despatch]
      operationId: getStagedData
      summary: A file that the user has sent for an attempt
      description: >-
        For the executor that has the attempt, by the location in its despatch. A file that is still on its way from another
        node is answered with 503; ask again. The listing of an action is read here too, as JSON.
      parameters: [{$ref: "#/components/parameters/RangeHeader"}]
      responses:
        "200": {$ref: "#/components/responses/Bytes"}
        "206": {$ref: "#/components/responses/Bytes"}
        "304": {description: It is still what you have.}
        "416": {description: There is no such range.}
        default: {$ref: "#/components/responses/ProblemAnswer"}

  /history:
    get:
      tags: [record]
      operationId: listHistory
      summary: Execution attempts, newest first
      description: >-
        As JSON a page of them; as JSON lines or CSV (RFC 4180) all that match, however many, unless limit says how many.
        An export is read while it is sent, each part of it as the record is by then; what was despatched after it began
        is not in it. If it can't be read to its end the connection is broken, and a client that reads to a clean end has
        all. The columns of CSV are historyRef, session, attempt, phase, pending, node, executor, executorName, tag,
        programme, proposal, user, group, period, opened, started, stalled, ended, updated, used, estimated, charged,
        tariff, failureCode, failure, trace, name, exitCode, cost, currency, estimatedCost, totalTime, coreSeconds,
        memoryGiBSeconds, gpuSeconds, energy, carbon; further ones may be added at the end. Names that a spreadsheet would
        take for a formula begin with a quotation mark.
      parameters:
        - name: owner
          in: query
          description: Whom it was done for, as user:NAME, group:ID, proposal:ID, programme:ID or tag:ID, or node:NAME; a bare name is a user's.
          schema: {type: string}
        - {name: session, in: query, schema: {$ref: "#/components/schemas/JobID"}}
        - {name: user, in: query, schema: {type: string}}
        - {name: proposal, in: query, schema: {type: string}}
        - {name: node, in: query, schema: {type: string}}
        - {name: executor, in: query, schema: {type: string, format: uuid}}
        - {name: phase, in: query, schema: {$ref: "#/components/schemas/AttemptPhase"}}
        - {name: trace, in: query, description: "Of the request that accepted the session.", schema: {$ref: "#/components/schemas/Trace"}}
        - {name: since, in: query, description: "Despatched at or after.", schema: {type: string, format: date-time}}
        - {name: until, in: query, description: "Despatched before.", schema: {type: string, format: date-time}}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Consistency"}
      responses:
        "200":
          description: A page of attempts, without what was reported piece by piece, or, as rows, what a table shows of each.
          headers:
            Link: {description: "Of rows, the path of the next page, if there is one: rel is next.", schema: {type: string}}
            Starling-Applied: {$ref: "#/components/headers/Applied"}
            Starling-Age: {$ref: "#/components/headers/Age"}
            Starling-Pending: {$ref: "#/components/headers/Pending"}
          content:
            application/json: {schema: {$ref: "#/components/schemas/HistoryList"}}
            application/x-ndjson: {schema: {$ref: "#/components/schemas/HistoryEntry"}}
            text/csv: {schema: {type: string}}
            application/vnd.starling.rows+json: {schema: {$ref: "#/components/schemas/HistoryRows"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /history/{ref}:
    parameters: [{$ref: "#/components/parameters/Ref"}]
    get:
      tags: [record]
      operationId: getHistoryEntry
      summary: One attempt with all that is known of it
      parameters: [{$ref: "#/components/parameters/Consistency"}]
      responses:
        "200":
          description: The history entry.
          headers:
            Starling-Applied: {$ref: "#/components/headers/Applied"}
            Starling-Age: {$ref: "#/components/headers/Age"}
            Starling-Pending: {$ref: "#/components/headers/Pending"}
          content:
            application/json: {schema: {$ref: "#/components/schemas/HistoryEntry"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /reports:
    get:
      tags: [record]
      operationId: getReport
      summary: What sites pledged and delivered in a period, and who used it
      description: Attempts count in the month (UTC) in which they ended. Everybody sees all sites; proposals and users are those that you may see, the largest first.
      parameters:
        - {name: period, in: query, description: "A semester (2026B), year (2026), quarter (2026Q4) or month (2026-12), or a range of them (2026-04..2027-03); the current semester if absent.", schema: {type: string}}
        - {name: site, in: query, description: Only this site., schema: {type: string}}
        - {name: by, in: query, description: Only this list., schema: {type: string, enum: [site, proposal, user]}}
        - {name: proposal, in: query, description: "With by=proposal, only this one.", schema: {type: string}}
        - {name: reference, in: query, description: GFLOP/s of a normalised core., schema: {type: number, default: 10}}
        - {$ref: "#/components/parameters/Consistency"}
      responses:
        "200":
          description: The report.
          content:
            application/json: {schema: {$ref: "#/components/schemas/UsageReport"}}
            text/csv: {schema: {type: string}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /reports/apel:
    get:
      tags: [record]
      operationId: getAPELSummaries
      summary: What sites delivered, as APEL summary records (operators, accountants, auditors)
      parameters:
        - {name: period, in: query, description: As for /reports., schema: {type: string}}
        - {name: site, in: query, description: Only this site., schema: {type: string}}
        - {name: vo, in: query, description: The virtual organisation., schema: {type: string}}
        - {name: siteName, in: query, description: The site's name at APEL. Needs site., schema: {type: string}}
        - {name: hepscore, in: query, description: HEPScore23 of one core. Needs site., schema: {type: number}}
        - {$ref: "#/components/parameters/Consistency"}
      responses:
        "200":
          description: One APEL-summary-job-message, v0.2.
          content:
            text/plain: {schema: {type: string}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /pledges:
    post:
      tags: [record]
      operationId: pledge
      summary: Pledge resources of this node's site for a period (operators, accountants)
      description: Each amount replaces what was pledged of that resource for the period; 0 withdraws it. A site's periods must not overlap.
      requestBody:
        required: true
        content:
          application/json: {schema: {$ref: "#/components/schemas/Pledge"}}
      responses:
        "200":
          description: The site's whole pledge for the period.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Pledge"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /charges:
    get:
      tags: [record]
      operationId: listCharges
      summary: What was charged, by month, proposal, and site or user
      description: >-
        Of all attempts that you may see, or that a proposal of yours (owner) has paid for, by the month (UTC) in which they were despatched, the newest first. Everything is in
        one answer; more than 100,000 attempts are refused.
      parameters:
        - {$ref: "#/components/parameters/OwnerQuery"}
        - {name: period, in: query, description: "Charged in this period.", schema: {$ref: "#/components/schemas/Period"}}
        - {name: since, in: query, description: "Despatched at or after.", schema: {type: string, format: date-time}}
        - {name: until, in: query, description: "Despatched before.", schema: {type: string, format: date-time}}
        - {name: by, in: query, schema: {type: string, enum: [site, user], default: site}}
        - {$ref: "#/components/parameters/Consistency"}
      responses:
        "200":
          description: A sum for each month, proposal, and site or user.
          headers:
            Starling-Applied: {$ref: "#/components/headers/Applied"}
            Starling-Age: {$ref: "#/components/headers/Age"}
            Starling-Pending: {$ref: "#/components/headers/Pending"}
          content:
            application/json: {schema: {$ref: "#/components/schemas/ChargeList"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /accounts:
    get:
      tags: [record]
      operationId: listAccounts
      summary: The accounts that you may see
      parameters:
        - {$ref: "#/components/parameters/OwnerQuery"}
        - {name: resource, in: query, schema: {type: string}}
        - {name: period, in: query, schema: {$ref: "#/components/schemas/Period"}}
        - {name: side, in: query, schema: {$ref: "#/components/schemas/Side"}}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Consistency"}
      responses:
        "200":
          description: A page of accounts.
          headers:
            Starling-Applied: {$ref: "#/components/headers/Applied"}
            Starling-Age: {$ref: "#/components/headers/Age"}
            Starling-Pending: {$ref: "#/components/headers/Pending"}
          content:
            application/json: {schema: {$ref: "#/components/schemas/AccountList"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /accounts/{id}/entries:
    parameters:
      - {name: id, in: path, required: true, schema: {$ref: "#/components/schemas/AccountID"}}
    get:
      tags: [record]
      operationId: listEntries
      summary: The entries of an account, newest first
      description: >-
        As JSON a page of them; as JSON lines or CSV all, or as many as limit says, as with /history. The columns of CSV
        are account, number, time, amount, unit, kind, session, historyRef, hold, adjustment, tariff, counter, pending.
      parameters: [{$ref: "#/components/parameters/Limit"}, {$ref: "#/components/parameters/Cursor"}, {$ref: "#/components/parameters/Consistency"}]
      responses:
        "200":
          description: A page of entries.
          headers:
            Starling-Applied: {$ref: "#/components/headers/Applied"}
            Starling-Age: {$ref: "#/components/headers/Age"}
            Starling-Pending: {$ref: "#/components/headers/Pending"}
          content:
            application/json: {schema: {$ref: "#/components/schemas/EntryList"}}
            application/x-ndjson: {schema: {type: object}}
            text/csv: {schema: {type: string}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /statements:
    get:
      tags: [record]
      operationId: getStatement
      summary: What somebody used and was charged in one period
      description: >-
        Your own in the current semester, unless you ask for another. As CSV (RFC 4180) there is a row for each
        allocation, total and session's line, pages are as long as the node allows unless you say otherwise, Link says
        where the next begins, and only the first has the columns' names, allocations and totals.
      parameters:
        - {$ref: "#/components/parameters/OwnerQuery"}
        - {name: period, in: query, schema: {$ref: "#/components/schemas/Period"}}
        - {name: parents, in: query, description: "Add the array or workflow of each session, and the names of unfinished sessions.", schema: {type: boolean, default: false}}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Consistency"}
      responses:
        "200":
          description: Allocations and totals, and a page of the sessions that make them up.
          headers:
            Starling-Applied: {$ref: "#/components/headers/Applied"}
            Starling-Age: {$ref: "#/components/headers/Age"}
            Starling-Pending: {$ref: "#/components/headers/Pending"}
            Link: {description: "The path of the next page of CSV, if there is one: rel is next.", schema: {type: string}}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Statement"}}
            text/csv: {schema: {type: string}}
        default: {$ref: "#/components/responses/ProblemAnswer"}

  /audit:
    get:
      tags: [record]
      operationId: listAudit
      summary: Who did what, and who was refused, newest first
      description: >-
        What operators and auditors see is everybody's; others see what was decided on their own behalf, but for what they
        were told isn't there. What was allowed
        and changed something is there with what it did. Refusals, and looks of operators and auditors at the files of
        others, are one record a minute for each kind, with a count. As JSON a page of them; as JSON lines or CSV (RFC
        4180) all that match, unless limit says how many. The columns of CSV are id, time, node, via, user, issuer, roles,
        action, object, decision, rule, reason, count, until, pending, concealed, trace; further ones may be added at the end.
      parameters:
        - {name: user, in: query, description: "Who asked.", schema: {type: string}}
        - {name: action, in: query, schema: {type: string}}
        - {name: object, in: query, description: "Its kind and name, as session:UUID, or a UUID alone.", schema: {type: string}}
        - {name: decision, in: query, schema: {$ref: "#/components/schemas/Verdict"}}
        - {name: node, in: query, description: "The node that decided.", schema: {type: string}}
        - {name: trace, in: query, description: "Of the request, as its answer said.", schema: {$ref: "#/components/schemas/Trace"}}
        - {name: since, in: query, description: "Decided at or after.", schema: {type: string, format: date-time}}
        - {name: until, in: query, description: "Decided before.", schema: {type: string, format: date-time}}
        - {name: oldest, in: query, description: "The oldest first.", schema: {type: boolean, default: false}}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Consistency"}
      responses:
        "200":
          description: A page of the audit trail.
          headers:
            Starling-Applied: {$ref: "#/components/headers/Applied"}
            Starling-Age: {$ref: "#/components/headers/Age"}
            Starling-Pending: {$ref: "#/components/headers/Pending"}
          content:
            application/json: {schema: {$ref: "#/components/schemas/AuditList"}}
            application/x-ndjson: {schema: {$ref: "#/components/schemas/AuditRecord"}}
            text/csv: {schema: {type: string}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /budgets:
    get:
      tags: [ledger]
      operationId: listBudgets
      summary: What owners were allocated, and what is left of it
      parameters:
        - {$ref: "#/components/parameters/OwnerQuery"}
        - {name: resource, in: query, schema: {type: string}}
        - {name: period, in: query, schema: {$ref: "#/components/schemas/Period"}}
        - {name: overlapping, in: query, description: "Also the allocations of other periods that count at some time in that semester.", schema: {type: boolean, default: false}}
        - {name: limited, in: query, description: "Only those in which something was allocated.", schema: {type: boolean, default: false}}
        - {name: by, in: query, description: "Also each budget's use. As CSV, the table of `starling budgets --by site`.", schema: {type: string, enum: [site]}}
        - name: member
          in: query
          description: >-
            With owner=proposal:ID, asks only whom this id, name or word of a name means. A name is looked for among the members who
            have run and whom you may see; 409 if it could mean several. Anything else is an id, as ID is in user:ID.
          schema: {type: string}
        - {name: daily, in: query, description: "With an owner: also each budget's days and runsOut.", schema: {type: boolean, default: false}}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Consistency"}
      responses:
        "200":
          description: A page of budgets, in order of owner, period and resource.
          headers:
            Starling-Applied: {$ref: "#/components/headers/Applied"}
            Starling-Age: {$ref: "#/components/headers/Age"}
            Starling-Pending: {$ref: "#/components/headers/Pending"}
          content:
            application/json: {schema: {$ref: "#/components/schemas/BudgetList"}}
            text/csv: {schema: {type: string, description: "All pages, as `starling budgets -o csv` prints them."}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /allocations:
    get:
      tags: [ledger]
      operationId: listAllocations
      summary: Everything that was ever allocated to an owner, newest first
      parameters:
        - {$ref: "#/components/parameters/OwnerQuery"}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Consistency"}
      responses:
        "200":
          description: A page of allocations.
          headers:
            Starling-Applied: {$ref: "#/components/headers/Applied"}
            Starling-Age: {$ref: "#/components/headers/Age"}
            Starling-Pending: {$ref: "#/components/headers/Pending"}
          content:
            application/json: {schema: {$ref: "#/components/schemas/AllocationList"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
    post:
      tags: [ledger]
      operationId: allocate
      summary: Grant, raise or lower what an owner may be charged
      description: >-
        For operators and accountants. What is allocated is the sum of all allocations; one below zero lowers it. The
        limit is as the newest says: soft may be overdrawn, hard is never passed. The amount is put into the unit in which
        its resource is charged; one that can't be is refused (400), since it would limit nothing. A hard limit can't be set below what
        is charged, held and entrusted to nodes already (409, no-funds). The unit may be core-hours or GPU-hours. The order goes to
        the site that first granted the budget, or to one of the grantors, which judges the caller (403).

        The managers of a proposal may set the limit of the owner member:PROPOSAL/USER, in which a slash or a per cent sign of the
        proposal is percent-encoded. It is hard, is given as a total, and has the period, the unit and the dates of one of the
        proposal's allocations. The limit none with a total of 0 removes it.
      parameters: [{$ref: "#/components/parameters/IdempotencyKey"}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/AllocationOrder"}
            example: {owner: "proposal:P-7", period: 2026B, limit: hard, amount: {name: monetary, amount: "100", unit: EUR}, reason: "TAC, 12 June"}
      responses:
        "200": {$ref: "#/components/responses/Allocated"}
        "201": {$ref: "#/components/responses/Allocated"}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /allocations/table:
    post:
      tags: [ledger]
      operationId: allocateTable
      summary: Set many allocations to their totals
      description: >-
        For operators and accountants of the site that has granted those that exist. All rows are taken, or none; the field of a
        refusal is /rows/N, from 0. The same table again changes nothing. It has at most 5,000 rows, of which about 1,200 can
        change at once.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [rows, reason]
              properties:
                rows: {type: array, maxItems: 5000, items: {$ref: "#/components/schemas/AllocationRow"}}
                reason: {type: string}
                dryRun: {type: boolean, description: "Only say what would change."}
                labels:
                  description: The names and investigators that the owners of some rows are to get. An empty one stays as it is.
                  type: array
                  items: {type: object, required: [row], properties: {row: {type: integer}, title: {type: string}, investigator: {type: string}}}
            example: {rows: [{owner: "proposal:P-7", period: 2027A, amount: {name: core-hours, amount: "2000"}}], reason: "TAC, 12 December"}
      responses:
        "200":
          description: What has changed, or would.
          content:
            application/json:
              schema:
                type: object
                required: [changes, unchanged, applied]
                properties:
                  changes:
                    type: array
                    items:
                      type: object
                      required: [row, after]
                      properties:
                        row: {type: integer}
                        before: {description: "Absent for a new allocation.", $ref: "#/components/schemas/AllocationRow"}
                        after: {$ref: "#/components/schemas/AllocationRow"}
                        beside: {type: string, description: "The period of the owner's grant that stays, where a row without a period adds a second one."}
                  unchanged: {type: integer}
                  labelled: {type: integer, description: "How many owners get other labels."}
                  applied: {type: boolean}
                  unconfirmed: {type: array, items: {type: string}, description: "The sites where the limits may not bind yet."}
                  messages: {type: array, items: {type: string}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /owners:
    post:
      tags: [ledger]
      operationId: enrol
      summary: Give an owner a name and a place in the tree
      description: >-
        For operators and accountants. A TAG has programmes, those have proposals, those groups; a limit of one is a
        limit of all that is beneath it. The same again changes nothing. An order with only `name` or only `parent` keeps
        the other. One with neither takes the owner out of its parent.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [owner]
              properties:
                owner: {type: string, description: "kind:id"}
                name: {type: string}
                parent: {type: string, description: "kind:id"}
            example: {owner: "proposal:P-7", name: "Deep field", parent: "programme:surveys"}
      responses:
        "200":
          description: The owner as it is known now.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Owner"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /history/{ref}/corrections:
    parameters: [{$ref: "#/components/parameters/Ref"}]
    post:
      tags: [ledger]
      operationId: correct
      summary: Say what an attempt that has ended really used
      description: >-
        For operators and accountants of the site that ran it; any node passes the order on, as it does refunds and
        discounts. All that was used, not only what is new. It is priced by the attempt's tariff and exchange rate, and
        only the differences are posted, as new entries. The report stays on record.
      parameters: [{$ref: "#/components/parameters/IdempotencyKey"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [resources, reason]
              properties:
                resources: {type: array, items: {$ref: "#/components/schemas/Amount"}}
                reason: {type: string}
                tariff: {type: string, description: "The hash of the tariff to price by, if the attempt's own is not on record."}
            example: {resources: [{name: core-seconds, amount: "3600", unit: s}], reason: "counted twice"}
      responses:
        "200": {$ref: "#/components/responses/Adjusted"}
        "201": {$ref: "#/components/responses/Adjusted"}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /history/{ref}/refunds:
    parameters: [{$ref: "#/components/parameters/Ref"}]
    post:
      tags: [ledger]
      operationId: refund
      summary: Give back what an attempt was charged, since something went wrong
      description: For operators and accountants. In sum never more than was charged (409).
      parameters: [{$ref: "#/components/parameters/IdempotencyKey"}]
      requestBody: {$ref: "#/components/requestBodies/Credit"}
      responses:
        "200": {$ref: "#/components/responses/Adjusted"}
        "201": {$ref: "#/components/responses/Adjusted"}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /disputes:
    get:
      tags: [ledger]
      operationId: listDisputes
      summary: The open disputes that you may see, of the newest attempts first
      parameters:
        - {name: answered, in: query, description: "Also those that were answered.", schema: {type: boolean}}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Consistency"}
      responses:
        "200":
          description: A page of disputes.
          headers:
            Starling-Applied: {$ref: "#/components/headers/Applied"}
            Starling-Age: {$ref: "#/components/headers/Age"}
            Starling-Pending: {$ref: "#/components/headers/Pending"}
          content:
            application/json:
              schema:
                type: object
                properties:
                  disputes: {type: array, items: {$ref: "#/components/schemas/Dispute"}}
                  next: {$ref: "#/components/schemas/Next"}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /history/{ref}/dispute:
    parameters: [{$ref: "#/components/parameters/Ref"}]
    post:
      tags: [ledger]
      operationId: dispute
      summary: Dispute what an attempt was charged
      description: For the session's user, the members of the proposal that paid, accountants and operators.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [reason]
              properties:
                reason: {type: string}
      responses:
        "200":
          description: The dispute.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Dispute"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /history/{ref}/dispute/answer:
    parameters: [{$ref: "#/components/parameters/Ref"}]
    post:
      tags: [ledger]
      operationId: answerDispute
      summary: Close a dispute without changing the charge
      description: For operators and accountants of the site that ran the attempt. A correction, refund or discount closes it, too.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [reason]
              properties:
                reason: {type: string}
      responses:
        "200":
          description: The dispute.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Dispute"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /history/{ref}/discounts:
    parameters: [{$ref: "#/components/parameters/Ref"}]
    post:
      tags: [ledger]
      operationId: discount
      summary: Take something off what an attempt was charged, as a favour
      description: For operators and accountants. The discounts of a site's tariff are made by the node itself.
      parameters: [{$ref: "#/components/parameters/IdempotencyKey"}]
      requestBody: {$ref: "#/components/requestBodies/Credit"}
      responses:
        "200": {$ref: "#/components/responses/Adjusted"}
        "201": {$ref: "#/components/responses/Adjusted"}
        default: {$ref: "#/components/responses/ProblemAnswer"}

  /federation/nodes:
    get:
      tags: [federation]
      operationId: listNodes
      summary: Every node, as this one knows it
      description: >-
        What each has free, can do and asks for it, as it has told by gossip: each entry says how old that is. The
        node that is asked tells of itself as it is. With Accept: text/event-stream come server-sent events: first
        "nodes", whose data is a NodeList; then, at most once a second, "node" with the entry of each node that has
        changed or has told again how it is, and "gone" with the name of each that is not listed any more. Whoever
        lost the connection begins with the list again.
      responses:
        "200":
          description: The nodes.
          content:
            application/json: {schema: {$ref: "#/components/schemas/NodeList"}}
            text/event-stream: {schema: {type: string}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /federation/log:
    get:
      tags: [federation]
      operationId: getLogStatus
      summary: How the replicated log is
      responses:
        "200":
          description: Its state at this node.
          content:
            application/json: {schema: {$ref: "#/components/schemas/LogStatus"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /disks:
    get:
      tags: [federation]
      operationId: listDiskUse
      summary: Say who uses this node's disks (operators, accountants, auditors)
      responses:
        "200":
          description: The free space for results, and what each owner has here, the largest first.
          content:
            application/json:
              schema:
                type: object
                required: [node, disks, owners]
                properties:
                  node: {type: string}
                  disks:
                    type: array
                    items:
                      type: object
                      properties:
                        name: {type: string, description: "A directory, or `uploads` for the results that executors send to the node."}
                        freeBytes: {type: integer}
                  owners:
                    type: array
                    items:
                      type: object
                      properties:
                        owner: {type: string, description: "user:ID or proposal:ID; the name of a directory, if the ledger doesn't know its owner."}
                        name: {type: string}
                        resultsBytes: {type: integer}
                        homeBytes: {type: integer}
                        uploadsBytes: {type: integer}
                        counting: {type: boolean, description: "The home hasn't been counted yet, and may have more."}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /federation/revocations:
    get:
      tags: [federation]
      operationId: listRevocations
      summary: List the certificates of nodes that were revoked (operators, auditors)
      responses:
        "200":
          description: As this node knows them, which enforces them.
          content:
            application/json: {schema: {$ref: "#/components/schemas/RevocationList"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
    post:
      tags: [federation]
      operationId: revokeCertificate
      summary: Revoke the certificate of a node (operators)
      description: >-
        Nobody in the federation speaks to the node any more, as soon as it has that on record; its open
        connections end. Where the others have a majority without it, it is taken out of the log, too. It is
        welcome again with another certificate, or when it is reinstated. This takes two sites, as POST /federation/approvals does.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [node]
              properties:
                node: {type: string}
                fingerprint: {type: string, description: "The SHA-256 of the certificate, 64 hexadecimal digits; left out: all that the node has shown to this one."}
                reason: {type: string, maxLength: 500}
      responses:
        "200":
          description: What came of it.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Exclusion"}}
        "202":
          description: Nothing is revoked until a second site approves.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Exclusion"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /federation/rules:
    get:
      tags: [federation]
      operationId: getRules
      summary: Exchange rates, the sites that may allocate, and the orders that wait for a second site
      parameters: [{$ref: "#/components/parameters/Consistency"}]
      responses:
        "200":
          description: The rules.
          headers:
            Starling-Applied: {$ref: "#/components/headers/Applied"}
            Starling-Age: {$ref: "#/components/headers/Age"}
            Starling-Pending: {$ref: "#/components/headers/Pending"}
          content:
            application/json: {schema: {$ref: "#/components/schemas/FederationRules"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /federation/approvals:
    post:
      tags: [federation]
      operationId: approve
      summary: Approve, for this site, an order that takes two sites
      description: >-
        Rates and grantors are for accountants and operators, reinstating a node is for operators. The node also asks
        other sites in the caller's name. Otherwise the order takes effect when another site gives it within seven days.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              allOf:
                - {$ref: "#/components/schemas/Motion"}
                - type: object
                  properties:
                    reason: {type: string, maxLength: 500}
            example: {rate: {base: EUR, quote: JPY, price: "160"}}
      responses:
        "200":
          description: The order is in effect.
          content:
            application/json: {schema: {$ref: "#/components/schemas/MotionDecision"}}
        "202":
          description: The order waits for a second site.
          content:
            application/json: {schema: {$ref: "#/components/schemas/MotionDecision"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /maintenance:
    get:
      tags: [operation]
      operationId: listClosures
      summary: When the node, or one of its executors, takes no new work
      responses:
        "200":
          description: All that isn't over.
          content:
            application/json: {schema: {$ref: "#/components/schemas/ClosureList"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
    post:
      tags: [operation]
      operationId: drain
      summary: Take no new work for a time (operators)
      description: What is booked then goes to other executors, or waits; what runs goes on, unless stop is set. The same again replaces what was ordered before.
      requestBody:
        required: true
        content:
          application/json: {schema: {$ref: "#/components/schemas/Closure"}}
      responses:
        "200":
          description: What is ordered, and the sessions that are planned to run into it.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Drained"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
    delete:
      tags: [operation]
      operationId: resume
      summary: Take work again (operators)
      parameters:
        - {name: executor, in: query, description: "This executor, by its name; absent: the whole node.", schema: {type: string}}
      responses:
        "204": {description: It takes work.}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /maintenance/capacity:
    post:
      tags: [operation]
      operationId: resize
      summary: Give the built-in executors more or less of their machine (operators)
      description: |
        What is absent stays. What no longer fits is booked anew; what runs goes on. It lasts over restarts, until the
        capacity in the node's configuration changes.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                cores: {type: integer, minimum: 0}
                memory: {type: integer, minimum: 0, description: GiB}
                storage: {type: integer, minimum: 0, description: GiB}
                gpus: {type: integer, minimum: 0}
      responses:
        "200":
          description: What they have now.
          content:
            application/json:
              schema:
                allOf:
                  - {$ref: "#/components/schemas/Capacity"}
                  - type: object
                    properties:
                      messages: {type: array, items: {type: string}, description: "Why it makes no difference, as at a node without built-in executors."}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /archives:
    get:
      tags: [record]
      operationId: listArchives
      summary: The periods that are closed, or being closed (operators, accountants, auditors)
      parameters:
        - {name: period, in: query, schema: {type: string}}
      responses:
        "200":
          description: Their archives, by period and part.
          content:
            application/json:
              schema:
                type: object
                required: [archives]
                properties:
                  archives: {type: array, items: {$ref: "#/components/schemas/Archive"}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
    post:
      tags: [record]
      operationId: closePeriod
      summary: Archive a period at this node, and sign that (operators, accountants)
      description: When every site that worked in the period has signed, and at least two of a federation, all nodes delete the attempts.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [period]
              properties:
                period: {type: string}
                early: {type: boolean, description: "The period hasn't ended: archive the attempts that have."}
      responses:
        "200":
          description: There was nothing to do.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Archive"}
        "202":
          description: The node writes its archive; GET /archives shows how far it is.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Archive"}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /archives/{period}:
    parameters:
      - {name: period, in: path, required: true, schema: {type: string}}
    delete:
      tags: [record]
      operationId: cancelClosing
      summary: Give up a closing that not all sites have signed (operators, accountants)
      responses:
        "204": {description: It is cancelled.}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /archives/{period}/{part}/{file}:
    parameters:
      - {name: period, in: path, required: true, schema: {type: string}}
      - {name: part, in: path, required: true, schema: {type: integer, minimum: 1}}
      - {name: file, in: path, required: true, schema: {type: string, enum: [attempts.parquet, manifest.json]}}
    get:
      tags: [record]
      operationId: getArchiveFile
      summary: A file of an archive that this node has signed (operators, accountants, auditors)
      responses:
        "200":
          description: The file.
          content:
            application/vnd.apache.parquet:
              schema: {type: string, format: binary}
            application/json:
              schema: {type: object}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /federation/finalise:
    post:
      tags: [federation]
      operationId: finaliseUpgrade
      summary: Finalise an upgrade (operators)
      description: The federation begins to use what is new in its nodes' program, and no node can go back to an older one. Refused (409) while a node has an older program.
      responses:
        "200":
          description: The upgrade is finalised.
          content:
            application/json:
              schema:
                type: object
                required: [version]
                properties:
                  version: {type: integer, description: Of the log's commands.}
                  duplicate: {type: boolean, description: There was nothing to finalise.}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /federation/names:
    post:
      tags: [federation]
      operationId: assignName
      summary: Say who owns the files and limits of an ambiguous user name (operators)
      description: They were stored at this node before the users of its own key were called local:SITE:NAME. /readyz lists such names. An assignment to own-key can't be undone (409).
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [user, to]
              properties:
                user: {type: string, description: The name without prefix.}
                to: {type: string, enum: [own-key, issuer]}
      responses:
        "200":
          description: The name is assigned.
          content:
            application/json:
              schema:
                type: object
                required: [owner]
                properties:
                  owner: {type: string}
                  left: {type: string, description: The directory in the owner's home with the files whose paths were taken.}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /federation/leave:
    post:
      tags: [federation]
      operationId: leaveFederation
      summary: Take this node out of its federation, and stop it (operators)
      description: It hands its records and the leadership to the others first. Its directory stays; started again, it joins again.
      parameters:
        - {name: force, in: query, description: "Even with sessions that have not ended, or with the only copy of an upload that another site needs.", schema: {type: boolean, default: false}}
      responses:
        "204": {description: It has left.}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /federation/nodes/{name}:
    parameters:
      - {name: name, in: path, required: true, schema: {type: string}, description: The node's name.}
    delete:
      tags: [federation]
      operationId: removeNode
      summary: Take a node out that is gone for good (operators)
      responses:
        "200":
          description: It is no member any more, but some nodes go on listing it.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Departed"}}
        "204": {description: "It is no member any more, and forgotten."}
        default: {$ref: "#/components/responses/ProblemAnswer"}

  /availability:
    get:
      tags: [operation]
      operationId: getAvailability
      summary: VOSI 1.1 availability
      security: [{}]
      responses:
        "200":
          description: Whether the service takes work; notes say what is wrong.
          content: {application/xml: {schema: {type: string}}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /capabilities:
    get:
      tags: [operation]
      operationId: getCapabilities
      summary: VOSI 1.1 capabilities
      security: [{}]
      responses:
        "200":
          description: The standards that the service speaks, and where.
          content: {application/xml: {schema: {type: string}}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /.well-known/oauth-protected-resource:
    get:
      tags: [operation]
      operationId: getProtectedResource
      summary: Whose tokens the node takes (RFC 9728)
      security: [{}]
      responses:
        "200":
          description: The issuers, and how users of each log in.
          content: {application/json: {schema: {$ref: "#/components/schemas/ProtectedResource"}}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /healthz:
    get:
      tags: [operation]
      operationId: getHealth
      summary: Whether the process answers
      security: [{}]
      responses:
        "200":
          description: It does.
          content: {text/plain: {schema: {type: string}}}
  /readyz:
    get:
      tags: [operation]
      operationId: getReadiness
      summary: Whether the node takes work
      security: [{}]
      responses:
        "200":
          description: It does.
          content: {application/json: {schema: {$ref: "#/components/schemas/Readiness"}}}
        "503":
          description: It doesn't, for these reasons.
          content: {application/json: {schema: {$ref: "#/components/schemas/Readiness"}}}
  /metrics:
    get:
      tags: [operation]
      operationId: getMetrics
      summary: Metrics in Prometheus' format; for operators and auditors
      responses:
        "200":
          description: All metrics of the node.
          content: {text/plain: {schema: {type: string}}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /proxy-check:
    get:
      tags: [operation]
      operationId: checkStream
      summary: Try whether a proxy passes on streams and WebSockets
      description: With Upgrade, the first line comes over a WebSocket.
      security: [{}]
      responses:
        "200":
          description: Two lines, two seconds apart.
          content: {text/plain: {schema: {type: string}}}
        default: {$ref: "#/components/responses/ProblemAnswer"}
    patch:
      tags: [operation]
      operationId: checkUpload
      summary: Try what a proxy does to an upload
      description: The node drops the body. It doesn't read one of more than 16 MiB.
      security: [{}]
      requestBody:
        content:
          application/octet-stream: {schema: {type: string, format: binary}}
      responses:
        "200":
          description: How the request has arrived.
          content:
            application/json:
              schema:
                type: object
                properties:
                  trusted: {type: boolean, description: "It came from one of the node's proxies."}
                  tls: {type: boolean, description: "The node itself has decrypted it."}
                  private: {type: boolean, description: "The node would send tokens in its answer."}
                  forwardedFor: {type: boolean, description: "X-Forwarded-For ends with another address than 192.0.2.77."}
                  host: {type: string}
                  bytes: {type: integer}
                  seconds: {type: number, description: "From its header to the end of its body."}
        default: {$ref: "#/components/responses/ProblemAnswer"}
  /openapi.yaml:
    get:
      tags: [operation]
      operationId: getDocument
      summary: This document
      security: [{}]
      responses:
        "200":
          description: What you are reading.
          content: {application/yaml: {schema: {type: object}}}
  /openapi.json:
    get:
      tags: [operation]
      operationId: getDocumentAsJSON
      summary: This document, in JSON
      security: [{}]
      responses:
        "200":
          description: What you are reading.
          content: {application/json: {schema: {type: object, additionalProperties: true}}}
  /:
    get:
      tags: [operation]
      operationId: getIndex
      summary: What this is, and where things are
      responses:
        "200":
          description: The links to begin with.
          content: {application/json: {schema: {$ref: "#/components/schemas/Index"}}}
        default: {$ref: "#/components/responses/ProblemAnswer"}

components:
  securitySchemes:
    token:
      type: http
      scheme: bearer
      bearerFormat: JWT
      description: >-
        An access token of an OpenID Connect issuer that the node trusts, for the
        node's audience; /.well-known/oauth-protected-resource names the issuers. A
        development node takes a request without a token for its user dev.

  parameters:
    EvenIfNeeded:
      name: evenIfNeeded
      in: query
      description: Without it, the answer is 409 if a waiting or running job needs what would be deleted or moved.
      schema: {type: boolean}
    PathUUID: {name: uuid, in: path, required: true, schema: {type: string, format: uuid}}
    PathJob: {name: uuid, in: path, required: true, schema: {$ref: "#/components/schemas/JobID"}}
    PathConnector: {name: connector, in: path, required: true, description: "The connector's name, as the end of its location has it.", schema: {type: string}}
    Ref: {name: ref, in: path, required: true, description: "The historyRef of the attempt.", schema: {type: string, format: uuid}}
    Limit: {name: limit, in: query, description: "The length of the page; more than the node allows is cut.", schema: {type: integer, minimum: 1, default: 100}}
    Cursor: {name: cursor, in: query, description: "Where the page begins, from the next of the page before.", schema: {type: string}}
    Consistency:
      name: consistency
      in: query
      description: >-
        local is this node's own copy of the record with what the node has decided itself on top, marked as pending
        until it is in the log; it is there whatever the other nodes do. strong is all that any node has recorded before
        the question, and nothing that is pending; it needs a majority of the nodes, and is 503 without.
      schema: {type: string, enum: [local, strong], default: local}
    Wait: {name: wait, in: query, description: "How long the answer may be held back: 30s, 1500ms. Cut to what the node allows.", schema: {type: string, default: 0s}}
    Follow: {name: follow, in: query, description: "Go on with what is written until the session ends. The header Starling-Site of the answer names the site: after a move, the output is another attempt's.", schema: {type: boolean, default: false}}
    OfAttempt:
      name: attempt
      in: query
      description: >-
        The `historyRef` of an attempt, whose files and output are meant; the last where it is absent. Each execution of a
        session that is repeated has its own.
      schema: {$ref: "#/components/schemas/UUID"}
    RangeHeader: {name: Range, in: header, description: "Only these bytes (RFC 9110).", schema: {type: string}}
    OwnerQuery: {name: owner, in: query, description: "user:NAME, proposal:ID, …; a bare name is a user's.", schema: {type: string}}
    SiteQuery: {name: site, in: query, description: "Only these sites, separated by commas.", schema: {type: string}}
    UserQuery: {name: user, in: query, description: "Only this user's (operators and auditors).", schema: {type: string}}
    SiteLimit: {name: limit, in: query, description: "How many entries each site lists; at most 1000.", schema: {type: integer, minimum: 1, default: 100}}
    IdempotencyKey:
      name: Idempotency-Key
      in: header
      description: The same request again with the same key is done once. Use a new key for each new job, since /direct answers a known key with its earlier job, whatever the body is. Keys are remembered for 24 hours.
      schema: {type: string, minLength: 1, maxLength: 255}
    Proposal:
      name: Starling-Proposal
      in: header
      description: The proposal that pays; one that the caller is on, by the rules of the node's configuration, or any for an operator. Left out, the user's personal account pays, or as configured the only proposal that the caller is on.
      schema: {type: string, maxLength: 200}

    Placement:
      name: Starling-Placement
      in: header
      description: >-
        What the best offer is. balanced weighs the end of the work, its cost and the transfer of its data; fastest, cheapest
        and greenest (carbon, or energy) look at one of them; data-local moves the fewest bytes from other sites. Left out, the
        node's configuration decides. The runs of an array and the steps of a workflow inherit it.
      schema: {type: string, enum: [balanced, fastest, cheapest, greenest, data-local]}
    Priority:
      name: Starling-Priority
      in: header
      description: >-
        low runs only on capacity that nobody else wants, and may be preempted. urgent goes first and preempts; each site says
        who may ask for it. The runs of an array and the steps of a workflow inherit it. Sites of an older release are left out
        unless it is normal.
      schema: {type: string, enum: [low, normal, urgent], default: normal}
    Share:
      name: Starling-Share
      in: header
      description: >-
        With proposal, the members of the paying proposal may read the session, its output and its files. An enum update of
        the path /sharing, to PROPOSAL or NONE, changes that later, also for the runs of an array and the steps of a workflow;
        while there are more of those to change it is answered with the problem pending, and is to be repeated.
      schema: {type: string, enum: [proposal, none], default: none}
    Retries:
      name: Starling-Retries
      in: header
      description: How often a program that ends with an exit status other than 0 is run again. A maximum cost bounds all these attempts together.
      schema: {type: integer, minimum: 0, maximum: 10}
    RetryOn:
      name: Starling-Retry-On
      in: header
      description: The only exit statuses for which Starling-Retries holds, separated by commas.
      schema: {type: string}
    RetryWithMore:
      name: Starling-Retry-With-More
      in: header
      description: How often a session that runs out of memory or time is tried again with twice as much. A maximum cost bounds all these attempts together.
      schema: {type: integer, minimum: 0, maximum: 10}
    Restart:
      name: Starling-Restart
      in: header
      description: >-
        no, for a program that must not run twice. It then fails where it would get another attempt, and is not taken over from
        a site that is unreachable. The runs of an array and the steps of a workflow inherit it.
      schema: {type: string, enum: ["yes", "no"], default: "yes"}
    Requeue:
      name: Starling-Requeue
      in: header
      description: >-
        yes, to queue the job again when it reaches its time limit with a new checkpoint, or exits with status 85. Each attempt is charged.
      schema: {type: string, enum: ["yes", "no"], default: "no"}
    Crate:
      name: Starling-Crate
      in: header
      description: yes, to add ro-crate-metadata.json to each directory of results that the job sends.
      schema: {type: string, enum: ["yes", "no"], default: "no"}
    Estimate:
      name: Starling-Estimate
      in: header
      description: yes, to ask only for starts and prices. No site holds anything, and the offers are EXPIRED at once.
      schema: {type: string, enum: ["yes"]}
    Forwarded:
      name: Starling-Forwarded
      in: header
      description: Set by a broker that passes a request on. The node then asks no broker of another make.
      schema: {type: string}
    Prefer:
      name: Prefer
      in: header
      description: >-
        wait=SECONDS (RFC 7240) is how long the node may hold the request while a catalogue is still looking up its data: 300 at
        most, and by default. After that the answer is 503 with the type urn:starling:problem:pending. Nothing was offered or
        accepted then, and the look-up goes on: send the request again.
      schema: {type: string}
    Sites:
      name: Starling-Site
      in: header
      description: The sites that may run it, separated by commas; also the runs of an array and the steps of a workflow. Left out, any.
      schema: {type: string}

  headers:
    ChosenFrom: {description: The UUID of the offer set that the answer was chosen from., schema: {type: string, format: uuid}}
    Applied: {required: true, description: "The log's last entry that the answer was read from.", schema: {type: integer}}
    Age: {required: true, description: "For how many seconds the copy that was read may have been behind the others; 0 for a strong read.", schema: {type: integer}}
    Pending:
      required: true
      description: >-
        How many records of this node were read that are not in the log yet; the log may still refuse them. "; omitted=N"
        after it: so many more wait, and were not read.
      schema: {type: string, pattern: '^\d+(; omitted=\d+)?$'}
    Location: {required: true, description: Where the document can be read again., schema: {type: string, format: uri}}

  requestBodies:
    ExecutionRequestBody:
      required: true
      content:
        application/json: {schema: {$ref: "#/components/schemas/ExecutionRequest"}}
        application/yaml: {schema: {$ref: "#/components/schemas/ExecutionRequest"}}
        application/xml: {schema: {$ref: "#/components/schemas/ExecutionRequest"}}

    Credit:
      required: true
      content:
        application/json:
          schema:
            type: object
            required: [amounts, reason]
            properties:
              amounts: {type: array, items: {$ref: "#/components/schemas/Amount"}}
              reason: {type: string}
          example: {amounts: [{name: monetary, amount: "1.25", unit: EUR}], reason: "the disk was full"}

  responses:
    Allocated:
      description: The allocation, and where its budget stands with it (201; 200 for the same order again).
      content:
        application/json: {schema: {$ref: "#/components/schemas/AllocationAnswer"}}
    Adjusted:
      description: The history entry with the adjustment (201; 200 for the same order again).
      content:
        application/json: {schema: {$ref: "#/components/schemas/CompletionAnswer"}}
    ProblemAnswer:
      description: What went wrong, where, and what to do.
      content:
        application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}
    OfferSetFollowed:
      description: What a client reads that follows the Location of the 303, as most do by themselves; or the events.
      content:
        application/json: {schema: {$ref: "#/components/schemas/OfferSet"}}
        application/yaml: {schema: {$ref: "#/components/schemas/OfferSet"}}
        application/xml: {schema: {$ref: "#/components/schemas/OfferSet"}}
        text/event-stream: {schema: {$ref: "#/components/schemas/SiteAnswer"}}
    OfferSetAt:
      description: The offers, or NO and why. The node answers this and never 200.
      headers: {Location: {$ref: "#/components/headers/Location"}}
      content:
        application/json: {schema: {$ref: "#/components/schemas/OfferSet"}}
        application/yaml: {schema: {$ref: "#/components/schemas/OfferSet"}}
        application/xml: {schema: {$ref: "#/components/schemas/OfferSet"}}
    SessionAnswer:
      description: The session.
      content:
        application/json: {schema: {$ref: "#/components/schemas/Session"}}
        application/yaml: {schema: {$ref: "#/components/schemas/Session"}}
        application/xml: {schema: {$ref: "#/components/schemas/Session"}}
    RegisteredAnswer:
      description: The executor's id, and when to renew (201 for a new executor, 200 for a renewal).
      content:
        application/json: {schema: {$ref: "#/components/schemas/Registered"}}
    Text:
      description: The text, or a part of it.
      content: {text/plain: {schema: {type: string}}}
    Bytes:
      description: The file, or a part of it.
      headers:
        ETag: {description: "The SHA-256 of a file that is finished.", schema: {type: string}}
        Repr-Digest: {description: "The same as RFC 9530 writes it.", schema: {type: string}}
        Content-Disposition: {description: "The name to save it under.", schema: {type: string}}
      content: {application/octet-stream: {schema: {type: string, format: binary}}}

  schemas:
    Problem:
      description: An error (RFC 9457).
      type: object
      required: [type, title, status]
      properties:
        type: {type: string, description: "urn:starling:problem: and a word"}
        title: {type: string}
        status: {type: integer}
        detail: {type: string, description: "What is wrong and what to do."}
        instance: {type: string, description: "The path that was asked for."}
        field: {type: string, description: "The parameter, header or JSON pointer at fault."}
        remedy: {$ref: "#/components/schemas/Remedy"}
        requestId: {type: string}
        trace: {$ref: "#/components/schemas/Trace"}
        known: {$ref: "#/components/schemas/Known"}
        messages:
          type: array
          description: The detail as a message whose kind is the type. Only on the paths of the IVOA's schema.
          items:
            type: object
            required: [kind, level, message]
            properties: {kind: {type: string}, level: {type: string}, message: {type: string}}
        askAt:
          type: string
          description: |
            The URL of the node of a site that has withheld a role of the caller, because another node has asked for her.
            Repeat the request there, with a token for that node, never with this one's. A list of sessions has the same
            in the values of a message.
    Trace:
      description: What names all that is done on behalf of one request, at whatever node.
      type: string
      pattern: "^[0-9a-f]{32}$"
    Usage:
      description: What the program has really used in its last attempt, so far. Of a session on several machines, on the first.
      type: object
      required: [seconds]
      properties:
        seconds: {type: number, description: "How long it had run at the last measurement."}
        cpuSeconds: {type: number, description: "CPU time of all its processes until then. Absent if it wasn't measured."}
        peakMemoryBytes: {type: integer, format: int64, description: "The most that they had together, without cached files. Absent if it wasn't measured."}
    SessionUsage:
      type: object
      required: [phase, booked, samples]
      properties:
        phase: {type: string}
        started: {$ref: "#/components/schemas/Time"}
        booked:
          description: The size of each machine.
          type: object
          required: [cores, memoryBytes, machines]
          properties:
            cores: {type: integer}
            memoryBytes: {type: integer, format: int64}
            machines: {type: integer}
        usage: {$ref: "#/components/schemas/Usage"}
        reason: {type: string, description: "Why there is no usage, as a sentence for people."}
        samples:
          description: In the order of time. Each describes the interval since the one before, which grows with the run. A short run may have none.
          type: array
          maxItems: 120
          items:
            type: object
            required: [seconds, cores, memoryBytes]
            properties:
              seconds: {type: number, description: "The end of the interval, since the program started."}
              cores: {type: number, description: "How many cores were busy, on average."}
              memoryBytes: {type: integer, format: int64, description: "The most memory within the interval."}
    Remedy:
      description: Advice as data, for a client that words it in its own way. For a kind that you don't know, show the sentence as it is.
      type: object
      required: [kind]
      properties:
        kind: {type: string, description: "rerun, resubmit, release, cancel, extend, download, free-space, inspect, force or other-token. More may come."}
        values: {type: object, additionalProperties: {type: string}}
        advice: {type: string, description: "The part of the sentence that words it for a terminal."}
    Explanation:
      description: What became of a session, and why.
      type: object
      required: [session, node, phase, summary, waitedSeconds, chapters]
      properties:
        session: {$ref: "#/components/schemas/UUID"}
        name: {type: string}
        node: {type: string, description: "Whose session it is."}
        phase: {type: string, description: "The session's; or that of its last attempt, where nothing else is known."}
        answer: {type: string, description: "Why the session has failed or waits, and what to do; else what it does."}
        remedies: {type: array, items: {$ref: "#/components/schemas/Remedy"}, description: "The advice in the answer."}
        ahead:
          description: Up to five sessions that have its machines before it, among those that the caller may see.
          type: array
          items:
            type: object
            properties:
              session: {$ref: "#/components/schemas/UUID"}
              name: {type: string}
              user: {type: string}
              phase: {type: string}
              cores: {type: integer}
              until: {type: string, format: date-time}
        summary: {type: string, description: "How long it waited, and for what most, in a line."}
        waitedSeconds: {type: number, description: "In all, from when it was accepted until an executor had it, and between attempts."}
        chapters: {type: array, items: {$ref: "#/components/schemas/Chapter"}}
        asked: {$ref: "#/components/schemas/Trace"}
        accepted: {$ref: "#/components/schemas/Trace"}
        unknown: {type: array, items: {$ref: "#/components/schemas/Message"}, description: "What isn't on record here."}
    Chapter:
      description: A time in which a session was in one phase.
      type: object
      required: [phase, from]
      properties:
        phase: {type: string, description: "One of a session's phases; or DESPATCHED, from when an executor had it until it reported what it did."}
        from: {$ref: "#/components/schemas/Time"}
        until: {$ref: "#/components/schemas/Time"}
        seconds: {type: number}
        attempt: {type: integer}
        reasons: {type: array, items: {$ref: "#/components/schemas/Message"}}
    Known:
      description: |
        What a node knows of something that belongs to another node, which can't be
        reached: the node, and the attempts on record that the caller may see.
      type: object
      required: [node]
      properties:
        node: {type: string, description: "To which it belongs."}
        state: {type: string, description: "The node's, as gossip has it: alive, dead, left, revoked or unknown."}
        sinceSeconds: {type: number, description: "For how long the state has been so."}
        attempts:
          type: array
          description: Of the session, the newest first, at most ten. GET /history/{ref} says all of each, at any node.
          items:
            type: object
            required: [historyRef, session, attempt, phase, opened]
            properties:
              historyRef: {$ref: "#/components/schemas/UUID"}
              session: {$ref: "#/components/schemas/UUID"}
              attempt: {type: integer}
              phase: {$ref: "#/components/schemas/AttemptPhase"}
              executor: {type: string}
              opened: {$ref: "#/components/schemas/Time"}
              started: {$ref: "#/components/schemas/Time"}
              ended: {$ref: "#/components/schemas/Time"}
              charges: {type: array, items: {$ref: "#/components/schemas/Amount"}}
        applied: {type: integer, description: "The log's last entry that was read."}
        ageSeconds: {type: number, description: "For how long this node's copy may have been behind the others."}
    UUID: {type: string, format: uuid}
    JobID:
      description: >-
        A UUID, or UUID_INDEX for a run of an array. Until the array submits the run, its document has that id, and it can be
        read, watched, held, released and cancelled. Afterwards the id leads to the run's session. Paths with /connect/ need the UUID.
      type: string
      pattern: "^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}(_[0-9]+)?$"
    Time: {type: string, format: date-time, description: "RFC 3339, UTC, milliseconds"}

    # The broker.
    ExecutionRequest:
      description: What is to be run, on what, when, and for how much at most.
      type: object
      properties:
        executable: {$ref: "#/components/schemas/Executable"}
        compute: {$ref: "#/components/schemas/Compute"}
        storage: {type: array, items: {$ref: "#/components/schemas/Storage"}}
        data: {type: array, items: {$ref: "#/components/schemas/Data"}}
        schedule:
          type: object
          properties:
            requested:
              type: object
              properties:
                duration: {type: string, description: "How long it may take, ISO 8601: PT30M"}
                start: {type: string, description: "When it may start, an ISO 8601 interval: 2026-12-01T00:00:00Z/P1D"}
            timing: {$ref: "#/components/schemas/Timing"}
        costs: {type: array, description: "At most; all must hold.", items: {$ref: "#/components/schemas/Quantity"}}
        metrics: {type: array, description: "At least; all must hold.", items: {$ref: "#/components/schemas/Quantity"}}
        notify:
          type: array
          description: "Where to notify of the start and end of the session, or of a whole array. At most 4. A node that ignores this shows no `notify` in its sessions."
          items:
            type: object
            properties:
              to: {type: string, description: "`mailto:` for the address in the token, or the URL of a webhook. Sessions don't show it."}
              events: {type: array, description: "Default: all.", items: {type: string, enum: [start, end, fail]}}
              optional: {type: boolean, description: "Run the session even if the site can't notify."}
        rerunOf: {allOf: [{$ref: "#/components/schemas/UUID"}], description: "The session that this one repeats; after several reruns, the first. A rerun sets it."}
        synced: {type: array, items: {$ref: "#/components/schemas/UUID"}, description: "The earlier jobs whose changes came with the uploaded working directory, or lie in the mounted one. The provenance includes them."}
        pins:
          description: The content that inputs must have. The request in a crate has these.
          type: array
          items:
            type: object
            required: [input]
            properties:
              run: {type: string, description: "The index of a run, in an array."}
              input: {type: integer, description: "Counts the data that the job reads, from 1."}
              name: {type: string}
              sha256: {type: string, description: "Of a file, or of a directory's archive."}
              listing: {type: string, description: "A hash of the names, sizes and checksums in the catalogue."}
        partOf: {$ref: "#/components/schemas/PartOf"}
        part: {$ref: "#/components/schemas/Part"}
    OfferSet:
      description: The answer to a request.
      type: object
      required: [kind, meta, result]
      properties:
        kind: {type: string, format: uri}
        meta: {$ref: "#/components/schemas/Metadata"}
        costs: {type: array, items: {$ref: "#/components/schemas/Quantity"}}
        metrics: {type: array, items: {$ref: "#/components/schemas/Quantity"}}
        result: {type: string, enum: ["YES", "NO"]}
        description: {type: string}
        offers: {type: array, description: "Best first; sessions in phase OFFERED, or EXPIRED for an estimate.", items: {$ref: "#/components/schemas/Session"}}
        verdict: {$ref: "#/components/schemas/StartVerdict"}
    SiteAnswer:
      description: What another site has answered, before the offer set is put together.
      type: object
      required: [site]
      properties:
        site: {type: string}
        offers: {type: array, items: {$ref: "#/components/schemas/Session"}}
        reason: {type: string, description: Why there are none.}
    Session:
      description: One execution, from the offer to its end.
      allOf:
        - {$ref: "#/components/schemas/Component"}
        - type: object
          required: [kind, phase]
          properties:
            phase: {$ref: "#/components/schemas/SessionPhase"}
            expires: {allOf: [{$ref: "#/components/schemas/Time"}], description: "Until when the offer stands; only while OFFERED."}
            executable: {$ref: "#/components/schemas/Executable"}
            compute: {$ref: "#/components/schemas/Compute"}
            storage: {type: array, items: {$ref: "#/components/schemas/Storage"}}
            data: {type: array, items: {$ref: "#/components/schemas/Data"}}
            connectors: {type: array, items: {$ref: "#/components/schemas/Connector"}}
            schedule: {$ref: "#/components/schemas/Schedule"}
            priority: {type: string, enum: [low, urgent], description: "Absent if it is normal."}
            sharedWith: {type: string, description: "The proposal whose members may read it. They get no values of environment variables, and no queries or passwords of URLs."}
            retryWithMore: {type: integer, description: "How often it is tried again with twice the memory or time that it ran out of."}
            maxCost:
              description: Its limit on money for all attempts together, with what extensions have added. That of an array is for each run.
              type: object
              required: [value]
              properties:
                value: {type: number}
                unit: {type: string, description: "Absent until a site has taken the job, whose currency then counts."}
            retries: {type: integer, description: "How often its program is run again if it fails."}
            retryOn: {type: array, items: {type: integer}, description: "The only exit statuses for which it is."}
            noRestart: {type: boolean, description: "Its program is never started a second time."}
            requeue: {type: boolean, description: "It goes on from its checkpoint after the time limit."}
            crate: {type: boolean, description: "The directories that it sends become RO-Crates."}
            chargedUntil: {type: string, format: date-time, description: "Of a session that has ended: its last attempt is charged from `started` until then."}
            blocked:
              type: string
              description: >-
                Why the job, or any run of an array, hasn't been able to start for the node's sessions.lapse. No end of the
                obstacle is known. The job goes on waiting, so a client that waits for its end should give up.
            stopping: {type: boolean, description: "Its phase is final, but its program or some of its runs haven't stopped yet, and may write more results."}
            notify:
              type: array
              description: The notifications that were asked for, without their addresses.
              items:
                type: object
                properties:
                  via: {type: string, enum: [mail, webhook]}
                  events: {type: array, items: {type: string, enum: [start, end, fail]}}
                  disabled: {type: boolean, description: "The session's site doesn't send it. A message says why."}
            waiting: {$ref: "#/components/schemas/Waiting"}
            after: {type: array, items: {$ref: "#/components/schemas/JobID"}, description: "The sessions that a job waits for, or has waited for. An array has them in its timing."}
            rerunOf: {allOf: [{$ref: "#/components/schemas/UUID"}], description: "As in its request."}
            repeats: {$ref: "#/components/schemas/Repeats"}
            started: {allOf: [{$ref: "#/components/schemas/Time"}], description: "When the program began, in its last attempt."}
            ended: {allOf: [{$ref: "#/components/schemas/Time"}], description: "When the session came to its end."}
            exitCode: {$ref: "#/components/schemas/ExitCode"}
            usage: {$ref: "#/components/schemas/Usage"}
            steps: {type: array, items: {$ref: "#/components/schemas/TaskStep"}}
            array: {$ref: "#/components/schemas/ArrayState"}
            summary: {type: string, description: "The beginning of what it runs; only in lists that are asked for with `rows`."}
            partOf: {$ref: "#/components/schemas/PartOf"}
            part: {$ref: "#/components/schemas/Part"}
    Refusal:
      description: >-
        The two shapes of a 400 for a submission: a session in phase FAILED for a NO, and a problem for a request that can't
        be read. Generated clients read all answers of a status by one schema.
      oneOf:
        - {$ref: "#/components/schemas/Session"}
        - {$ref: "#/components/schemas/Problem"}
    TaskStep:
      description: How far a step of a task has come, in the session's last attempt. Steps that have not begun are absent.
      type: object
      properties:
        started: {$ref: "#/components/schemas/Time"}
        ended: {$ref: "#/components/schemas/Time"}
        exitCode: {type: integer}
        stdout: {$ref: "#/components/schemas/FilePart"}
        stderr: {$ref: "#/components/schemas/FilePart"}
    FilePart:
      description: >-
        Which part a step has written of the session's standard output, or of its standard error, in bytes: `from` up to,
        but not including, `to`. It is absent while the step runs.
      type: object
      required: [from, to]
      properties:
        from: {type: integer}
        to: {type: integer}
    ExitCode:
      description: >-
        The program's exit status in its last attempt; 128 and the signal's number where a signal ended it. Absent where
        it is not known, as of a program that was stopped.
      type: integer
    SessionPhase:
      type: string
      enum: [INITIAL, OFFERED, ACCEPTED, REJECTED, EXPIRED, WAITING, PREPARING, AVAILABLE, RUNNING, RELEASING, COMPLETED, FAILED, CANCELLED]
    Timing:
      description: >-
        When, within `requested.start`, an execution may begin, and how often it is repeated. This is our own extension
        of the standard's schedule: a broker that doesn't know it runs the request once. Every repeat has an attempt, a
        history entry, a hold and charges of its own.
      oneOf:
        - {$ref: "#/components/schemas/FlexibleTiming"}
        - {$ref: "#/components/schemas/FixedTiming"}
        - {$ref: "#/components/schemas/MonitorTiming"}
        - {$ref: "#/components/schemas/MinimumIntervalTiming"}
        - {$ref: "#/components/schemas/EphemerisTiming"}
        - {$ref: "#/components/schemas/ArrayTiming"}
      discriminator:
        propertyName: kind
        mapping:
          "urn:starling:timing:flexible-1.0": "#/components/schemas/FlexibleTiming"
          "urn:starling:timing:fixed-1.0": "#/components/schemas/FixedTiming"
          "urn:starling:timing:monitor-1.0": "#/components/schemas/MonitorTiming"
          "urn:starling:timing:minimum-interval-1.0": "#/components/schemas/MinimumIntervalTiming"
          "urn:starling:timing:ephemeris-1.0": "#/components/schemas/EphemerisTiming"
          "urn:starling:timing:array-1.0": "#/components/schemas/ArrayTiming"
          "urn:starling:timing:runs-1.0": "#/components/schemas/ArrayTiming"
          "urn:starling:timing:pipeline-1.0": "#/components/schemas/ArrayTiming"
          "urn:starling:timing:values-1.0": "#/components/schemas/ArrayTiming"
          "urn:starling:timing:groups-1.0": "#/components/schemas/ArrayTiming"
          "urn:starling:timing:products-1.0": "#/components/schemas/ArrayTiming"
          "urn:starling:timing:held-1.0": "#/components/schemas/ArrayTiming"
    FlexibleTiming:
      description: Once, at any time of `requested.start`.
      type: object
      required: [kind]
      properties:
        kind: {type: string, enum: ["urn:starling:timing:flexible-1.0"]}
    FixedTiming:
      description: Once, at an instant, or as much earlier or later as the slack allows.
      type: object
      required: [kind, at]
      properties:
        kind: {type: string, enum: ["urn:starling:timing:fixed-1.0"]}
        at: {$ref: "#/components/schemas/Time"}
        slack: {type: string, description: "ISO 8601; none if it is absent: PT5M"}
    MonitorTiming:
      description: >-
        Again and again, once in each window. The windows begin a period apart, the first with `requested.start`; where
        that is absent, with the first execution.
      type: object
      required: [kind, period, window]
      properties:
        kind: {type: string, enum: ["urn:starling:timing:monitor-1.0"]}
        period: {type: string, description: "From one window's beginning to the next one's, ISO 8601: PT1H"}
        window: {type: string, description: "How long each is, at most the period, ISO 8601: PT10M"}
        maximum: {$ref: "#/components/schemas/MaximumOfRepeats"}
    MinimumIntervalTiming:
      description: Again and again, at least so long after the end of the last execution.
      type: object
      required: [kind, interval]
      properties:
        kind: {type: string, enum: ["urn:starling:timing:minimum-interval-1.0"]}
        interval: {type: string, description: "ISO 8601: P1D"}
        maximum: {$ref: "#/components/schemas/MaximumOfRepeats"}
    EphemerisTiming:
      description: Again and again, once in each cycle of something that recurs, around one phase of it.
      type: object
      required: [kind, epoch, cycle, phase, window]
      properties:
        kind: {type: string, enum: ["urn:starling:timing:ephemeris-1.0"]}
        epoch: {allOf: [{$ref: "#/components/schemas/Time"}], description: Any instant of phase 0.}
        cycle: {type: string, description: "ISO 8601: P2DT20H49M"}
        phase: {type: number, minimum: 0, exclusiveMaximum: 1, description: "The middle of the window, as a part of the cycle."}
        window: {type: number, minimum: 0, maximum: 1, description: "Its whole width, as a part of the cycle."}
        maximum: {$ref: "#/components/schemas/MaximumOfRepeats"}
    ArrayTiming:
      description: >-
        Many runs at once, each of which is a session of its own, at the site that is best for it; or one that begins
        after others. For POST /direct only. A node that doesn't know this kind refuses it.
      type: object
      required: [kind]
      properties:
        kind:
          type: string
          enum: ["urn:starling:timing:array-1.0", "urn:starling:timing:runs-1.0", "urn:starling:timing:pipeline-1.0", "urn:starling:timing:values-1.0", "urn:starling:timing:groups-1.0", "urn:starling:timing:products-1.0", "urn:starling:timing:held-1.0"]
          description: Use runs with afterAny, each, inputs, retries or placeholders, which nodes that know only array would ignore, and pipeline with afterEach, sources, maxFailures, itemList or ** in a pattern, values with values, groups with filesPerRun, and products with unlessExists or columns. With held, which takes all members and needs none, nothing starts until the job is released.
        indices:
          type: string
          description: >-
            Those of the runs, each of which finds its own as STARLING_ARRAY_INDEX in its environment: 1-50, 0-100:10 is
            every tenth, 1,5,9; %4 behind them is at most four at a time. Absent: one run, without an index.
        after:
          type: array
          description: Begin when these sessions are COMPLETED. If one of them ends otherwise this has FAILED.
          items: {$ref: "#/components/schemas/JobID"}
        afterAny:
          type: array
          description: Begin when these sessions have ended, in whatever phase.
          items: {$ref: "#/components/schemas/JobID"}
        afterEach:
          type: array
          description: >-
            Each run begins when the runs with its index in these arrays are COMPLETED, and fails if one ends otherwise.
            `indices` default to those of the first. Without `each`, {name} and {stem} are those of its runs.
          items: {type: string, format: uuid}
        each: {$ref: "#/components/schemas/ArrayInput"}
        sources:
          type: array
          description: >-
            Instead of `each`, for files from up to 100 data resources. The node joins their items or matches into `each`.
            Only the first needs a volume.
          items: {$ref: "#/components/schemas/ArrayInput"}
        maxFailures: {type: integer, minimum: 0, description: "When so many runs have failed, the array is FAILED and its other runs are cancelled. Absent or 0: no limit."}
        itemList:
          type: string
          description: >-
            For items that don't fit into a request: the location of an upload at this node that has all of them, as JSON
            of the form {"each": [ITEM], "inputs": [[ITEM]], "sources": [[ITEM]], "values": [VALUE]}. At most 64 MiB.
        values:
          type: array
          description: >-
            A line of text for each run, in the order of `indices`, which default to 1 to their number. A run has its own as
            STARLING_VALUE, and for {value} in its command, variables and locations. An array that follows by `afterEach` inherits them.
          maxItems: 100000
          items: {type: string, minLength: 1}
        unlessExists:
          type: string
          description: >-
            The place of each file's or value's product in a store, such as starling://uksrc/home/products/{stem}.fits. Those whose
            product exists get no run, nor do those that an unfinished array of the same name has. The others are numbered from 1.
        columns:
          type: array
          maxItems: 200
          items: {type: string}
          description: "Make each of the values a row of a table, with tabs between its cells. {COLUMN} then stands for a run's cell."
        filesPerRun:
          type: integer
          minimum: 1
          maximum: 1000
          description: >-
            Each run gets up to so many items of `each` that lie at one site, and `indices` choose among these groups. A run has
            their paths as STARLING_FILES, one on each line, and for {files} in its command.
        groupEnds: {type: array, items: {type: integer}, description: "Set by the node: for each run, the position after its last item of `each`."}
        byValue: {type: boolean, description: "Set by the node: there are `values`, which its documents leave out."}
        itemSources: {type: array, items: {type: string}, description: "Set by the node: the data resource of each item of `each`."}
        inherited: {type: boolean, description: "Set by the node: the items of `each` are only names, taken from the first of `afterEach`."}
        inputs: {type: array, items: {$ref: "#/components/schemas/ArrayInput"}}
        retries: {type: string, format: uuid, description: "An array with the same indices that has ended. Its completed runs count as this one's."}
    ArrayInput:
      description: >-
        A data resource of which each run gets its own item. As `each`, it makes a run for each item, numbered from 1, which
        finds it at STARLING_FILE; `indices` then choose among the files that the node lists. In the locations of other data,
        and then also in the command and the environment, {index} and {index:03} are replaced, and with `each` {file}, {name}
        and {stem}. A session's document leaves the items out.
      type: object
      properties:
        data: {type: string, description: "The name of the data resource. Absent only if the items are inherited."}
        match: {type: string, description: "For each without items: a shell pattern for paths within a directory of a store, or a dataset. Absent: all."}
        items:
          type: array
          description: One for each index, in their order. A path within the data resource, or a location that replaces it.
          items: {type: string}
    MaximumOfRepeats:
      description: How many executions there are at most, those that failed included; as many as `requested.start` has room for if it is absent.
      type: integer
      minimum: 1
    Waiting:
      description: How sure the start is. Offers have it, and sessions that no executor has yet.
      type: object
      required: [start]
      properties:
        start: {type: string, enum: [reserved, estimated], description: "reserved: it has a slot, and starts then or earlier. estimated: it may start earlier or later."}
        ahead: {type: integer, minimum: 0, description: "How many queued jobs go before it. Absent unless it is in the queue."}
        reason: {type: string, description: "Why a queued or held session hasn't started: resources, jobs ahead, earliest start, kept cores, no executor, room for results, dependency, held, or the cause of its verdict."}
        verdict: {$ref: "#/components/schemas/StartVerdict"}
    StartVerdict:
      description: Why a job can't start. An accepted job has it while it waits for an obstacle, and so has a NO to another node.
      type: object
      required: [outcome, cause]
      properties:
        outcome: {type: string, enum: [later, never]}
        cause: {type: string, description: "quota, allowed hours, funds, drained, executor closed, resources, site down, input unreachable, dependency, pending, no site or invalid."}
        until: {type: string, format: date-time, description: "When the obstacle ends, if that is known."}
        fits: {type: boolean, description: "A machine that is out of service could run the job."}
        occupied: {type: boolean, description: "Other jobs hold what the job needs, and give that up when they end."}
    Repeats:
      description: How far a session that is executed again and again has come. Absent from others.
      type: object
      required: [timing, completed, failed, missed]
      properties:
        timing: {$ref: "#/components/schemas/Timing"}
        execution: {type: integer, description: "Numbers the execution that is under way or next, from 1; the last that began, once the session has ended."}
        completed: {type: integer}
        failed: {type: integer}
        missed: {type: integer, description: Windows in which none could begin.}
        most: {type: integer, description: "How many executions there can be in all; absent where there is no limit."}
        window: {type: string, description: "The ISO 8601 interval in which the execution may begin."}
    PartOf: {type: string, format: uuid, description: "The session that this is a part of: of an array's run, the array. It ends with the whole where that is cancelled, if the broker has made it."}
    Part: {type: string, description: "Which part it is: of an array's run, the index."}
    ArrayState:
      description: How far the runs of an array have come. Absent from others.
      type: object
      required: [timing, runs, running, completed, failed]
      properties:
        timing: {$ref: "#/components/schemas/Timing"}
        runs: {type: integer, description: How many there are in all.}
        running: {type: integer, description: "Accepted, and not at their end. The node asks for more as these end."}
        completed: {type: integer}
        failed: {type: integer, description: "Those that were cancelled, too."}
        sites: {type: array, items: {type: string}, description: "The sites that may run them. Absent: all."}
        single: {type: boolean, description: "It is one job that waits for others, kept as an array, as earlier releases keep all such jobs. Its run has no index, and has the output and the files."}
        unlisted: {type: boolean, description: "Its runs are known only when the jobs before it have ended. `runs` is 1 until then."}
        earlier: {type: array, items: {$ref: "#/components/schemas/UUID"}, description: "The arrays whose completed runs count as this one's, after a rerun of the failed ones."}
        pending: {type: string, description: "The indices of the runs that haven't been submitted, as 3,7-50."}
        held: {type: string, description: "Those of them that were held one by one."}
        active: {type: string, description: "The indices of the runs that `running` counts. Only in the answer to GET /sessions/{uuid}."}
        stalled: {type: string, description: "The cause, such as `funds`, if no run of a RUNNING array can start or is running. Only in the answer to GET /sessions/{uuid}."}
        cancelled: {type: integer, description: "Those among `failed` that were cancelled one by one."}
        givenUp: {type: string, description: "The indices of the runs that failed without being submitted; at most 500 ranges."}
        replaced: {type: array, items: {type: string}, description: "ARRAY@SITE or ARRAY_INDICES: the runs of an earlier array that don't count, since their results were gone and they were run again."}
    QueueList:
      type: object
      required: [sites]
      properties:
        sites: {type: array, items: {$ref: "#/components/schemas/SiteQueue"}}
        messages: {type: array, items: {$ref: "#/components/schemas/Message"}}
    SiteQueue:
      type: object
      required: [site, running, reserved, queued, held, jobs, more]
      properties:
        site: {type: string}
        running: {type: integer, description: "Jobs that an executor has. The four counts are of all users."}
        reserved: {type: integer, description: "Jobs that have a slot."}
        queued: {type: integer}
        held: {type: integer}
        pendingRuns: {type: integer, description: "The runs that this site's arrays have yet to submit, to whichever site."}
        jobs: {type: array, items: {$ref: "#/components/schemas/WaitingJob"}, description: "Those with a slot by their start, then the queue in order, then held ones."}
        more: {type: integer, description: "How many further jobs the caller may see."}
    WaitingJob:
      type: object
      required: [uuid, user, cores, memory, reserved, reason]
      properties:
        uuid: {$ref: "#/components/schemas/UUID"}
        name: {type: string}
        summary: {type: string, description: "The beginning of what it runs."}
        user: {type: string}
        userName: {type: string, description: "For people to read."}
        priority: {type: string, enum: [low, urgent], description: "Absent if it is normal."}
        cores: {type: integer}
        memory: {type: integer, description: GiB}
        gpus: {type: integer}
        position: {type: integer, minimum: 1, description: "Its place in the queue; approximate far from the front. Absent if it has a slot, or is held."}
        start: {allOf: [{$ref: "#/components/schemas/Time"}], description: "Absent if nothing can be said, as of a held job."}
        reserved: {type: boolean, description: "The start is promised. Otherwise it is an estimate."}
        reason: {type: string, description: "Why it hasn't started, in a word or two."}
    ShareList:
      type: object
      required: [sites]
      properties:
        sites: {type: array, items: {$ref: "#/components/schemas/SiteShares"}}
        messages: {type: array, items: {$ref: "#/components/schemas/Message"}}
    SiteShares:
      type: object
      required: [site, halfLife, accounts, more]
      properties:
        site: {type: string}
        halfLife: {type: string, description: "The ISO 8601 duration after which usage counts half."}
        accounts: {type: array, items: {$ref: "#/components/schemas/AccountShare"}, description: "Each is followed by its children, the best ranked first."}
        more: {type: integer, description: "How many further accounts the caller may see."}
    AccountShare:
      type: object
      required: [path, weight, share, used, coreHours, memoryGiBHours, gpuHours, rank, siblings, runningCores, queued]
      properties:
        path: {type: array, items: {type: string}, description: "From the top of the tree down to the owner: proposal:ID, user:NAME."}
        weight: {type: number}
        share: {type: number, description: "The part of the site that the owner gets if all accounts with jobs or recent usage have jobs waiting."}
        used: {type: number, description: "Its part of everybody's usage, by each user's dominant resource."}
        coreHours: {type: number, description: "Decayed usage at all sites, including jobs that have a slot or run."}
        memoryGiBHours: {type: number}
        gpuHours: {type: number}
        rank: {type: integer, description: "Its place in the order among its siblings, from 1."}
        siblings: {type: integer, description: "How many accounts have the same parent, itself included."}
        runningCores: {type: integer, description: "At this site."}
        queued: {type: integer, description: "Its jobs in this site's queue."}
    SessionList:
      type: object
      properties:
        sessions: {type: array, items: {$ref: "#/components/schemas/Session"}}
        next: {$ref: "#/components/schemas/Next"}
        messages:
          description: Which sites' sessions are missing, and why; absent if none are.
          type: array
          items: {$ref: "#/components/schemas/Message"}
    SessionRows:
      type: object
      required: [rows]
      properties:
        rows:
          type: array
          items:
            type: object
            required: [uuid, phase]
            properties:
              uuid: {$ref: "#/components/schemas/UUID"}
              name: {type: string}
              phase: {$ref: "#/components/schemas/SessionPhase"}
              created: {$ref: "#/components/schemas/Time"}
              summary: {type: string, description: "What it runs, in a line."}
              site: {type: string}
              simulated: {type: boolean, description: "Nothing really runs."}
              user: {type: string, description: "Its owner, unless that is the caller."}
              userName: {type: string, description: "For people to read; in lists by `proposal`."}
              size:
                description: Of each machine; in lists by `proposal`.
                type: object
                properties:
                  cores: {type: integer}
                  memoryGiB: {type: integer}
                  gpus: {type: integer}
                  machines: {type: integer, description: "Absent for one."}
              sharedWith: {type: string, description: "As a Session has it; only in lists by `proposal` or `partOf`."}
              partOf: {type: string, description: "The array of a run. This and the next four are given in lists with `partOf`."}
              part: {type: string, description: "Its index."}
              started: {$ref: "#/components/schemas/Time"}
              ended: {$ref: "#/components/schemas/Time"}
              exitCode: {$ref: "#/components/schemas/ExitCode"}
              repeats: {type: object, additionalProperties: true, description: "As a Session has it, without the timing."}
              array: {type: object, additionalProperties: true, description: "As a Session has it, without the timing."}
        next: {$ref: "#/components/schemas/Next"}
        messages: {type: array, items: {$ref: "#/components/schemas/Message"}}
    Next: {type: string, description: "The path of the next page; absent on the last."}
    Component:
      description: What every part of a request or an answer begins with.
      type: object
      properties:
        kind: {type: string, format: uri, description: "What the rest is."}
        meta: {$ref: "#/components/schemas/Metadata"}
        costs: {type: array, items: {$ref: "#/components/schemas/Quantity"}}
        metrics: {type: array, items: {$ref: "#/components/schemas/Quantity"}}
    Living:
      description: A component with a life of its own.
      allOf:
        - {$ref: "#/components/schemas/Component"}
        - type: object
          required: [kind]
          properties:
            phase: {type: string, enum: [INITIALIZING, WAITING, PREPARING, AVAILABLE, RUNNING, RELEASING, COMPLETED, FAILED, CANCELLED]}
            schedule: {$ref: "#/components/schemas/Schedule"}
    Metadata:
      type: object
      properties:
        uuid: {$ref: "#/components/schemas/JobID"}
        name: {type: string}
        url: {type: string, format: uri, description: "Where it can be read again."}
        description: {type: string}
        created: {$ref: "#/components/schemas/Time"}
        modified: {$ref: "#/components/schemas/Time"}
        messages: {type: array, items: {$ref: "#/components/schemas/Message"}}
        options: {type: array, description: "The updates that you may make now.", items: {$ref: "#/components/schemas/Option"}}
    Message:
      description: Something worth saying, to people and to programs.
      type: object
      required: [kind, time, level, template, message]
      properties:
        kind: {type: string}
        time: {$ref: "#/components/schemas/Time"}
        level: {type: string, enum: [DEBUG, INFO, WARN, ERROR, OTHER]}
        template: {type: string, description: "The message with {names} for values."}
        values: {type: object, additionalProperties: {type: string}}
        message: {type: string}
    Option:
      description: An update that may be made now.
      type: object
      required: [kind, path]
      properties:
        kind: {type: string, enum: ["uri:string-value-option", "uri:enum-value-option", "uri:integer-value-option", "uri:integer-delta-option"]}
        path: {type: string}
        values: {type: array, items: {type: string}}
        pattern: {type: string}
        min: {type: integer}
        max: {type: integer}
        units: {type: string}
    Change:
      description: What a session asks for in place of what it was submitted with. Memory and storage are in GiB.
      type: object
      properties:
        cores: {$ref: "#/components/schemas/Range"}
        memory: {$ref: "#/components/schemas/Range"}
        storage: {$ref: "#/components/schemas/Range"}
        duration: {type: string, description: "As PT2H."}
        sites: {type: array, items: {type: string}}
        maxCost: {type: number, description: "A new limit on money, in the currency of the job's `maxCost`. In a rerun it is as in a request."}
        maxCostAsRequested: {type: boolean, description: "`maxCost` is in the currency of the site that first took the job, as in a request."}
    Update:
      description: A change that is asked for; usually of /phase to ACCEPTED, REJECTED or CANCELLED, or of /schedule/available/duration.
      type: object
      required: [kind, path]
      properties:
        kind: {type: string, enum: ["uri:string-value-update", "uri:enum-value-update", "uri:integer-value-update", "uri:integer-delta-update"]}
        path: {type: string}
        value: {description: "A string, or an integer: as the kind says."}
        delta: {type: integer}
        units: {type: string}
    Quantity:
      description: A cost or a metric, from the least to the greatest.
      type: object
      required: [kind]
      properties:
        kind: {type: string, format: uri}
        type: {type: string, description: "What is counted: urn:ivoa:calycopis:cost:monetary and the like."}
        description: {type: string}
        min: {type: number}
        max: {type: number}
    Range:
      type: object
      properties:
        min: {type: integer}
        max: {type: integer}
    Schedule:
      type: object
      properties:
        preparing: {$ref: "#/components/schemas/Step"}
        available: {$ref: "#/components/schemas/Step"}
        releasing: {$ref: "#/components/schemas/Step"}
    Step:
      type: object
      properties:
        start: {type: string, description: "An ISO 8601 instant; an interval where the step is available."}
        duration: {type: string, description: "ISO 8601"}
    Link:
      type: object
      required: [url, expires]
      properties:
        url: {type: string, format: uri, description: "It works once."}
        expires: {$ref: "#/components/schemas/Time"}
        sandboxed: {type: boolean, description: "The node has no host of their own for pages of sessions: they are shown in a sandbox, in which programs that need cookies don't work."}
    Connector:
      description: A way to reach a session.
      type: object
      properties:
        kind: {type: string}
        status: {type: string, enum: [PREPARING, AVAILABLE, FINISHED]}
        protocol: {type: string}
        location: {type: string, format: uri}
    Executable:
      description: What is run. Other kinds are answered NO.
      oneOf:
        - {$ref: "#/components/schemas/Container"}
        - {$ref: "#/components/schemas/Located"}
        - {$ref: "#/components/schemas/Notebook"}
        - {$ref: "#/components/schemas/Process"}
        - {$ref: "#/components/schemas/Sequence"}
        - {$ref: "#/components/schemas/Task"}
        - {$ref: "#/components/schemas/Workflow"}
      discriminator:
        propertyName: kind
        mapping:
          "https://www.purl.org/ivoa.net/Calycopis-openapi/schema/v1.0/kinds/executable/docker-container.yaml": "#/components/schemas/Container"
          "https://www.purl.org/ivoa.net/Calycopis-openapi/schema/v1.0/kinds/executable/singularity-container.yaml": "#/components/schemas/Located"
          "https://www.purl.org/ivoa.net/Calycopis-openapi/schema/v1.0/kinds/executable/jupyter-notebook.yaml": "#/components/schemas/Notebook"
          "urn:starling:executable:process-1.0": "#/components/schemas/Process"
          "urn:starling:executable:sequence-1.0": "#/components/schemas/Sequence"
          "urn:starling:executable:task-1.0": "#/components/schemas/Task"
          "urn:starling:executable:workflow-1.0": "#/components/schemas/Workflow"
    Container:
      description: A Docker or OCI image.
      allOf:
        - {$ref: "#/components/schemas/Living"}
        - type: object
          properties:
            kind: {type: string, enum: ["https://www.purl.org/ivoa.net/Calycopis-openapi/schema/v1.0/kinds/executable/docker-container.yaml"]}
            image:
              type: object
              properties:
                locations: {type: array, items: {type: string}}
                digest: {type: string}
                platform: {type: object, properties: {architecture: {type: string}, os: {type: string}}}
            privileged: {type: boolean}
            command: {type: array, items: {type: string}}
            entrypoint: {type: string}
            environment: {type: object, additionalProperties: {type: string}}
            labels: {type: object, additionalProperties: {type: string}}
            stdin: {$ref: "#/components/schemas/Stdin"}
            workdir: {$ref: "#/components/schemas/Workdir"}
            stdout: {$ref: "#/components/schemas/Stdout"}
            stderr: {$ref: "#/components/schemas/Stdout"}
            ignoreFailure: {$ref: "#/components/schemas/IgnoreFailure"}
            localFiles: {$ref: "#/components/schemas/LocalFiles"}
            network: {$ref: "#/components/schemas/Ports"}
    Ports:
      type: object
      properties:
        ports:
          type: array
          items:
            type: object
            properties:
              access: {type: boolean}
              internal: {type: object, properties: {port: {type: integer}}}
              external: {type: object, properties: {port: {type: integer}, addresses: {type: array, items: {type: string}}}}
              protocol: {type: string}
              path: {type: string}
    Located:
      description: A Singularity image.
      allOf:
        - {$ref: "#/components/schemas/Living"}
        - type: object
          properties:
            kind:
              type: string
              enum:
                - https://www.purl.org/ivoa.net/Calycopis-openapi/schema/v1.0/kinds/executable/singularity-container.yaml
            location: {type: string}
    Notebook:
      description: >-
        A Jupyter server. It is the connector `8888` of its session. All but its location is our own extension of the
        standard.
      allOf:
        - {$ref: "#/components/schemas/Living"}
        - type: object
          properties:
            kind:
              type: string
              enum:
                - https://www.purl.org/ivoa.net/Calycopis-openapi/schema/v1.0/kinds/executable/jupyter-notebook.yaml
            location:
              type: string
              description: >-
                The URL of the notebook to open, or that of a file in the session (`file:///work/fit.ipynb`). Without it, the
                directory `/work` is shown.
            image:
              type: object
              description: The image that has Jupyter. Without it, the site's own Jupyter is used.
              properties:
                locations: {type: array, items: {type: string}}
                digest: {type: string}
                platform: {type: object, properties: {architecture: {type: string}, os: {type: string}}}
            environment: {type: object, additionalProperties: {type: string}}
            idle:
              type: string
              description: >-
                An ISO 8601 duration. The session ends when no kernel has worked for so long; `PT0S` means never. Without it,
                the site's default counts.
    Process:
      description: A program that the node has. This kind is our own.
      allOf:
        - {$ref: "#/components/schemas/Living"}
        - type: object
          properties:
            kind: {type: string, enum: ["urn:starling:executable:process-1.0"]}
            command: {type: array, items: {type: string}}
            environment: {type: object, additionalProperties: {type: string}}
            network:
              allOf: [{$ref: "#/components/schemas/Ports"}]
              description: >-
                The ports at which the program wants to be reached. For port 8888 it listens where the variables
                `STARLING_HOST` and `STARLING_PORT_8888` say.
            requirements:
              type: string
              description: >-
                The Python packages that the site installs for the program, as the text of a requirements.txt that names
                no other file, unless there is an `installation`. Not for the step of a task, nor for several machines.
            installation:
              type: object
              description: >-
                What the site needs if the requirements aren't a plain list for pip. They may then name the data that are mounted
                in `/starling-requirements/files`, such as wheels, and the directories of source code in `/starling-requirements/projects`.
              required: [installer]
              properties:
                installer: {type: string, enum: [pip, uv, conda], description: "uv installs the uv.lock and pyproject.toml in `/starling-requirements/files`."}
                constraints: {type: string, description: "The text of a constraints file for pip."}
                channels: {type: array, items: {type: string}, description: "Of conda. The site must allow all of them."}
                packages: {type: array, items: {type: string}, description: "Of conda, such as python=3.12. The requirements are installed after them."}
                paths: {type: object, additionalProperties: {type: string}, description: "Of uv: where the uploads are that the lock has by their paths."}
                reinstall: {type: boolean, description: "Builds the environment anew; for an array, once at each site."}
            stdin: {$ref: "#/components/schemas/Stdin"}
            workdir: {$ref: "#/components/schemas/Workdir"}
            stdout: {$ref: "#/components/schemas/Stdout"}
            stderr: {$ref: "#/components/schemas/Stdout"}
            ignoreFailure: {$ref: "#/components/schemas/IgnoreFailure"}
            localFiles: {$ref: "#/components/schemas/LocalFiles"}
    Stdin:
      description: >-
        A file in one of the session's volumes that the program reads as its standard input, as `/input/fit.py`; nothing
        where it is absent. This is our own extension of the standard.
      type: string
    Workdir:
      description: >-
        The directory in which the program starts, an absolute path; of a process, in one of the session's volumes. It is
        made where it may be. This is our own extension of the standard.
      type: string
    Stdout:
      description: >-
        A file in one of the session's writable volumes, as `/output/log`. The program's standard output, or its standard
        error, is written to it too; both may name the same file. This is our own extension of the standard.
      type: string
    LocalFiles:
      description: >-
        Uploads below `/starling-local/files/` that the command names, of a job that works in a directory at a site. If the
        directory `site` has one of `names` when the job starts, the command gets that name instead of the upload's path.
        `scripts` are the other uploads. This is our own extension of the standard.
      type: object
      properties:
        site: {type: string}
        names: {type: array, items: {type: string}}
        scripts: {type: array, items: {type: string}}
    IgnoreFailure:
      description: Only of a task's step. The task goes on, even if this step has failed.
      type: boolean
    Task:
      description: >-
        Programs that run one after the other in the same volumes. What they have made is sent to where it belongs. This
        kind is our own.
      allOf:
        - {$ref: "#/components/schemas/Living"}
        - type: object
          properties:
            kind: {type: string, enum: ["urn:starling:executable:task-1.0"]}
            steps:
              description: The first that fails ends the task, unless it has `ignoreFailure`.
              type: array
              minItems: 1
              maxItems: 100
              items:
                oneOf:
                  - {$ref: "#/components/schemas/Container"}
                  - {$ref: "#/components/schemas/Process"}
                discriminator:
                  propertyName: kind
                  mapping:
                    "https://www.purl.org/ivoa.net/Calycopis-openapi/schema/v1.0/kinds/executable/docker-container.yaml": "#/components/schemas/Container"
                    "urn:starling:executable:process-1.0": "#/components/schemas/Process"
            results:
              description: >-
                What is sent once the steps have ended well. The session is RELEASING until then.
              type: array
              items: {$ref: "#/components/schemas/Result"}
            leaveAbove: {type: integer, format: int64, description: "Files of more bytes than this aren't sent, unless they are executable. They stay among the session's results."}
            labels: {type: object, additionalProperties: {type: string}, description: "The user's own, by which sessions can be found."}
            origin: {description: "The document of another standard by which the task was asked for: any JSON value. Results of such a task follow the rules of TES: they are sent after a failure too, links stand for their content, and wildcards may match nothing."}
    Result:
      type: object
      properties:
        path:
          description: >-
            In a writable volume: a file (`/out/table.csv`), several files (`/out/*.fits`, with the wildcards `*`, `?` and
            `[a-z]`), or a directory with all that is in it (`/out/dir/`).
          type: string
        extendedGlob: {type: boolean, description: "The path also has the wildcards `**` and `{a,b}`."}
        prefix: {type: string, description: "Is cut off the paths that wildcards match, before they are put after the location."}
        location: {type: string, format: uri, description: "Ends with a slash where it is that of a directory or of several files."}
    Workflow:
      description: An engine, such as cwltool, that sends the steps of a workflow to any sites. This kind is our own.
      allOf:
        - {$ref: "#/components/schemas/Living"}
        - type: object
          properties:
            kind: {type: string, enum: ["urn:starling:executable:workflow-1.0"]}
            engine: {type: string, description: "The name of one that the site has; absent: one that takes the type."}
            type: {type: string, description: "The workflow's language: CWL, SMK."}
            typeVersion: {type: string}
            url: {type: string, description: "That of the workflow, or the name of an attachment."}
            parameters: {description: "The workflow's own: any JSON value."}
            parametersText: {type: string, description: "The file, in YAML or JSON, that parameters were made from. Engines that read YAML get it instead."}
            parametersAttached: {type: boolean, description: "The parameters are too large for a request. They are `.starling-parameters.json` and `.starling-parameters.yaml` in an attachment called `./`, which is an archive of the run's directory."}
            containers: {type: string, enum: [required, hinted], description: "Steps name containers. If they are required, only an engine that runs containers takes the workflow."}
            images: {type: array, items: {type: string}, description: "Those of the required containers. The workflow is refused if no site runs one of them."}
            needs:
              type: object
              description: What else the client has found in the workflow and its parameters.
              properties:
                features: {type: array, items: {type: string}, description: "The classes of CWL requirements that not every engine meets."}
                hintedImages: {type: array, items: {type: string}, description: "Those of the containers among the hints."}
                data: {type: array, items: {type: string}, description: "The `starling://` locations among the parameters. That of a directory ends with a slash."}
            engineParameters: {type: object, additionalProperties: {type: string}, description: "Options of the engine. The value of `--` is a JSON array of words for its command line."}
            labels: {type: object, additionalProperties: {type: string}, description: "The user's own."}
            attachments:
              description: Files that lie beside the workflow.
              type: array
              items:
                type: object
                properties:
                  name: {type: string, description: "A relative path: `tools/sort.cwl`."}
                  location: {type: string, format: uri}
    Sequence:
      description: A user's own actions, handed to the executor as they are. This kind is our own.
      allOf:
        - {$ref: "#/components/schemas/Living"}
        - type: object
          properties:
            kind: {type: string, enum: ["urn:starling:executable:sequence-1.0"]}
            actions:
              description: >-
                Each becomes an action of the despatch's sequence, as it stands, under its own `kind` if it has one
                (those of the broker are refused).
              type: array
              minItems: 1
              maxItems: 1000
              items: {type: object, additionalProperties: true}
    Compute:
      allOf:
        - {$ref: "#/components/schemas/Living"}
        - type: object
          properties:
            cores: {$ref: "#/components/schemas/Range"}
            memory: {allOf: [{$ref: "#/components/schemas/Range"}], description: GiB}
            extras: {type: array, description: "What the machine must have beside. In offers: what it has.", items: {$ref: "#/components/schemas/Extra"}}
            volumes: {type: array, items: {$ref: "#/components/schemas/Volume"}}
            machines: {type: integer, description: "With the kind urn:starling:compute:machines-1.0: how many machines, each with all of the above, start together."}
            launcher: {type: string, description: "How the command is started on them: mpi, dask, or script (once, with srun). Absent: once on each."}
            ranks: {type: integer, description: "MPI ranks or Dask workers on each machine. Absent: a rank for each core, or one worker."}
    Extra:
      description: |
        GPUs, or another attribute of the machine, such as its instrument. A value is a part of one that the site has, in whole
        words of any case: `a100` is "NVIDIA A100-SXM4-40GB". Of several with commas, any will do. Offers have the whole
        value, and keep to it.
      type: object
      required: [kind]
      properties:
        kind: {type: string, description: "`gpu` (urn:starling:extra:gpu-1.0) or `attribute` (urn:starling:extra:attribute-1.0)."}
        count: {allOf: [{$ref: "#/components/schemas/Range"}], description: "Of GPUs; absent: 1."}
        model: {type: string, description: "Of GPUs; absent: any."}
        name: {type: string, description: "Of an attribute, as the site's executors register it: instrument, filter, software."}
        value: {type: string, description: Of an attribute.}
    Volume:
      allOf:
        - {$ref: "#/components/schemas/Component"}
        - type: object
          properties:
            path: {type: string}
            mode: {type: string, enum: [READONLY, READWRITE, WRITE, COPY, KEEP], description: "WRITE, an extension of the schema, is for data: what the session writes there is sent to where the data resource says. COPY, another, gives the session a writable copy of its inputs; those that it changes are results. With KEEP, the unchanged ones are too."}
            resource: {type: string, description: "The name or UUID of a data or storage resource; a UUID in answers."}
    Storage:
      description: |
        An amount of storage. Asked for with a schedule.available that reaches beyond the session's end (a duration counts
        from when the session is available, or from the start that it comes with), it is kept until then, and the files in it
        with it: AVAILABLE until it is released, then COMPLETED. One volume mounts it. Any other lasts as long as its session.
        Storage that is kept can be used again by its owner: with its UUID as meta.uuid, or as the resource of a volume.
      allOf:
        - {$ref: "#/components/schemas/Living"}
        - type: object
          properties:
            size: {allOf: [{$ref: "#/components/schemas/Range"}], description: GiB}
            data: {type: array, items: {type: string}}
    Data:
      allOf:
        - {$ref: "#/components/schemas/Living"}
        - type: object
          properties:
            storage: {type: string}
            location: {type: string, description: "Of simple data: a URL. A checksum at its end is compared with the content (#sha256=…; adler32, md5, sha1 and sha512 as well), #size=… says how many bytes it has, so that the node knows how long they take; #name=… is what the file is called in the session, where that isn't how the URL ends; they are joined by &. session:UUID or session:UUID/PATH is the results of another session, in a directory called as #name= says; for an array those of all runs, each below its index. POST /direct waits until that session has completed."}
            only: {type: string, description: "Of a dataset: the path of the one file or directory that is wanted."}
            endpoint: {type: string, description: "This, template, bucket and object are of data in S3."}
            template: {type: string}
            bucket: {type: string}
            object: {type: string}
            rucio: {type: object, additionalProperties: true, description: "endpoint, scope, object, type"}
            ivoa: {type: object, additionalProperties: true, description: "ivoid, obscore, datalink"}
            cutout:
              type: object
              description: The part of data with IVOA metadata that is needed, in the parameters of the IVOA's SODA. Their archive cuts it out.
              properties:
                pos: {type: string, description: "In degrees (ICRS): CIRCLE ra dec radius, RANGE ra1 ra2 dec1 dec2, or POLYGON ra1 dec1 ra2 dec2 ra3 dec3 …."}
                band: {type: string, description: "The shortest and the longest wavelength, in metres."}
                time: {type: string, description: "The beginning and the end, as Modified Julian Dates."}
                pol: {type: string, description: "Polarisations: I Q U V."}
            skao: {type: object, additionalProperties: true, description: "namespace, objectname, objecttype, datasize, checksum, replicas"}
    Event:
      type: object
      required: [time, type]
      properties:
        seq: {type: integer, description: "Absent where the event is not kept: progress and log lines."}
        time: {$ref: "#/components/schemas/Time"}
        type: {type: string, enum: [phase, message, progress, log]}
        phase: {$ref: "#/components/schemas/SessionPhase"}
        message: {type: string}
        warning: {type: boolean, description: "The message says that the session's site is lost, or why it can't move."}
        runFailed: {type: boolean, description: "The message reports that a run of the array has failed."}
        progress: {type: number, minimum: 0, maximum: 1}
        start: {allOf: [{$ref: "#/components/schemas/Time"}], description: "When what waits in the queue of a batch system is expected to begin; the message says what for."}
    FileList:
      type: object
      required: [files]
      properties:
        files:
          type: array
          items:
            type: object
            required: [name, url, bytes]
            properties:
              name: {type: string}
              url: {type: string, format: uri}
              bytes: {type: integer}
              sha256: {type: string}
              modified: {$ref: "#/components/schemas/Time"}
              open: {type: boolean, description: "It is still being written."}
        others:
          type: array
          description: Links, empty directories, and what could not be kept.
          items:
            type: object
            required: [name, kind]
            properties:
              name: {type: string}
              kind: {type: string, enum: [link, directory, omitted]}
              target: {type: string, description: "Of a link."}
              reason: {type: string, description: "Why it is omitted."}
        attempt: {type: string, description: "Whose results these are."}
        open: {type: boolean, description: "The attempt has not ended: there may be more later."}
        totalFiles: {type: integer, description: "On all pages."}
        totalBytes: {type: integer}
        next: {$ref: "#/components/schemas/Next"}
    HomeFile:
      type: object
      required: [name, url, location, bytes]
      properties:
        name: {type: string, description: "That of a directory ends with a slash."}
        url: {type: string, format: uri}
        location: {type: string, format: uri, description: "By which sessions read it, and send results there."}
        bytes: {type: integer, description: "0 for a directory."}
        modified: {$ref: "#/components/schemas/Time"}
        expires:
          allOf: [{$ref: "#/components/schemas/Time"}]
          description: >-
            In a home: the earliest time at which it goes to the trash. In a trash: when it is deleted.
            From two weeks before, answers about stores, requests and the list of sessions have a sentence for people
            in the header Starling-Expiry-Warning.
        mode: {type: string, description: "The permission bits, in octal."}
        link: {type: string, description: "The target of a symbolic link. The other fields describe what it leads to, if that is in the same store."}
        filesOnly: {type: boolean, description: "With view=stat: the store keeps no links, modes or times."}
    HomeList:
      allOf:
        - {$ref: "#/components/schemas/HomeFile"}
        - type: object
          required: [files]
          properties:
            files: {type: array, items: {$ref: "#/components/schemas/HomeFile"}}
            next: {$ref: "#/components/schemas/Next"}

    # Despatch.
    Capacity:
      description: Cores, GPUs, and GiB of memory and storage.
      type: object
      properties:
        cores: {type: integer}
        memory: {type: integer}
        storage: {type: integer}
        gpus: {type: integer}
    Attributes:
      description: What an executor says of its machines, by name, as `gpu-model` and `instrument`. Values have no commas.
      type: object
      maxProperties: 50
      additionalProperties: {type: array, minItems: 1, maxItems: 100, items: {type: string, maxLength: 100}}
    Window:
      type: object
      required: [start, end]
      properties:
        start: {$ref: "#/components/schemas/Time"}
        end: {$ref: "#/components/schemas/Time"}
    Registration:
      type: object
      required: [name, kinds, capacity]
      properties:
        name: {type: string, description: "Unique at the node; the same name again renews."}
        instance: {type: string, maxLength: 200, description: "Tells apart executors of the same name: any text that each keeps over its restarts."}
        kinds: {type: array, items: {type: string}, description: "The kinds of executable that it runs and of data that it stages."}
        schemes: {type: array, items: {type: string}, description: "The URL schemes from which it stages simple data."}
        capacity: {$ref: "#/components/schemas/Capacity"}
        machines: {type: array, maxItems: 100, items: {$ref: "#/components/schemas/Capacity"}, description: "The sizes of its machines, if the capacity is that of several: one of them has to hold a session. Absent: one session can have all of the capacity."}
        windows: {type: array, items: {$ref: "#/components/schemas/Window"}, description: "When it works; none: always."}
        noRequirements: {type: string, description: "Why it lacks the kind urn:starling:executable:requirements-1.0, in one line for users who name Python packages."}
        installerFault: {type: boolean, description: "Makes noRequirements a warning for the site's operators."}
        noUV: {type: string, description: "Why it lacks the kind urn:starling:executable:uv-lock-1.0."}
        noConda: {type: string, description: "Why it lacks the kind urn:starling:executable:conda-environment-1.0."}
        noFabric: {type: string, description: "Why it can never run sessions on several machines, in one line for users who ask for them."}
        fabric:
          type: object
          description: "With the kind urn:starling:gang:process-1.0 or container-1.0: how it runs sessions on several machines. It has machines, or network and address."
          properties:
            machines:
              type: array
              maxItems: 100
              description: Those of a batch system, counted by size.
              items: {type: object, required: [size, count], properties: {size: {$ref: "#/components/schemas/Capacity"}, count: {type: integer}}}
            network: {type: string, maxLength: 500, description: The same text for executors that can share a session.}
            address: {type: string, description: The IP address at which they reach this one.}
        attributes: {$ref: "#/components/schemas/Attributes"}
        expected:
          type: array
          maxItems: 500
          description: "What it expects to have free, where others use its machines too: from each instant until the next. Offers there say that their start is expected, not promised. Absent: all of its capacity, always."
          items:
            type: object
            required: [from, free]
            properties:
              from: {type: string, format: date-time}
              free: {$ref: "#/components/schemas/Capacity"}
        imageDirectories: {type: array, maxItems: 200, items: {type: string}, description: "Where its machines have SIF images that sessions may run."}
        listedImages: {type: array, maxItems: 4000, items: {type: string}, description: "Narrows images to exactly these, by full name and digest: host/a/b:1@sha256:…"}
        estimates: {type: boolean, description: "It says when jobs would start, with POST /executors/{uuid}/estimates."}
        maxWalltimeSeconds: {type: integer, minimum: 0, description: "The most time that a session can have. Absent: any."}
        simulated: {type: boolean, description: "It runs nothing, and every offer says so."}
        elsewhere: {type: boolean, description: "The work is done on other machines than the executor's own, such as a batch system's."}
        awayMachines: {type: array, items: {$ref: "#/components/schemas/Capacity"}, description: "The sizes of its machines that are out of service for now. Accepted jobs that need one wait for it."}
        enforcesWalltime: {type: boolean, description: "It ends programs at their time limit itself. The node then stops no running program by its own clock."}
        setsUp: {type: boolean, description: "It reports each program's start. A log line or a progress before that is a set-up, which takes nothing of the job's time."}
        confirmsWalltime: {type: boolean, description: "A job can have more time only if its batch system agrees: the node proposes each new limit first."}
        shells: {type: boolean, description: "It runs commands inside running jobs for their owners."}
        checkpoints: {type: boolean, description: "It saves and restores checkpoints. A session that has one goes to no other executor."}
        inPlace: {type: array, items: {type: string}, description: "The directories of the site's file system from which it mounts data read-only. It needs urn:starling:data:listing-1.0 among its kinds."}
        outage: {type: string, description: "As shared.outage, for an executor whose jobs work in a directory of its own."}
        shared: {type: object, properties: {directory: {type: string}, marker: {type: string}, outage: {type: string}, lacks: {type: string}}, description: "The site's shared directory, if it works there: its path, and the text of the file marker in it. Both must be the node's. The marker is never shown. With an outage, the executor gets no work, and its attempts don't time out. What the directory lacks is shown to operators."}
        live: {type: array, items: {type: string}, description: "The directories whose homes and stores it mounts live: the shared one, and those of stores."}
        mountsByName: {type: boolean, description: "Its container runtime takes paths, so containers get no directory that a job can replace by a link."}
        engines:
          type: array
          maxItems: 200
          description: "The workflow engines of its machines, the preferred first. The node starts them as processes. Those that send steps need the shared directory."
          items:
            type: object
            required: [name]
            description: "As in the configuration's key engines. The node fills in what it knows of an engine of that name."
            properties:
              name: {type: string}
              release: {type: string, description: "The engine's own version."}
              unusable: {type: string, description: "Why it runs nothing, for users."}
              type: {type: string}
              versions: {type: array, items: {type: string}}
              command: {type: array, items: {type: string}}
              environment: {type: object, additionalProperties: {type: string}}
              outputs: {type: string}
              exits: {type: object, additionalProperties: {type: string}}
        jupyter: {type: object, properties: {path: {type: string}}, description: "The Jupyter of its machines, with the directories in which it lies. The notebook's token is then among the run's secrets."}
        maxFileBytes: {type: integer, description: "The largest file that it fetches. A larger one is refused at the ask. Absent: no limit."}
        maxFileSeconds: {type: integer, description: "How long fetching one file may take. Absent: no limit."}
        otherPaths: {type: boolean, description: "Programs don't find their volumes at the paths where they are mounted, only by STARLING_INPUT and STARLING_OUTPUT; offers say so."}
        origins: {type: array, items: {type: string}, description: "All that its connectors may lead to: addresses or networks, with or without a port, as 172.18.0.0/16 and 172.18.0.2:8888 are. Executors that aren't built in may register what the node's connect.networks admits."}
        trouble: {type: string, maxLength: 500, description: "Why work waits at the executor for now, or may fail there, for the node's operators: /readyz shows it."}
        faults: {type: array, maxItems: 200, items: {type: string}, description: "What its operators have left out in setting it up, a line for each: /readyz shows them."}
        leaseSeconds: {type: integer}
        holding: {type: array, items: {$ref: "#/components/schemas/UUID"}, description: "In the first registration of an executor's life, and after a request for work whose answer got lost: the attempts that it has taken up. Whatever else it had is despatched again at once; for an executor without an instance, after half a lease without a report, since another of the same name may have it."}
        protocol: {type: integer, minimum: 1, default: 1, description: "The newest version of the protocol that the executor speaks."}
    Poll:
      type: object
      properties:
        holding:
          type: array
          items: {$ref: "#/components/schemas/UUID"}
          description: >-
            The attempts that the executor has, for one that has a single request for work open at a time. What else it was
            given is lost, and is despatched again at once. If it has registered no instance, another executor of the same
            name may have it: then that happens after half a lease without a report. Absent says nothing; empty, that there
            are none.
    Registered:
      type: object
      required: [uuid, renewSeconds]
      properties:
        uuid: {$ref: "#/components/schemas/UUID"}
        renewSeconds: {type: integer, description: "Register again, poll or report within this time."}
        messages: {type: array, items: {type: string}, description: "What of the registration the node doesn't act on, and why."}
        protocol: {type: integer, minimum: 1, default: 1, description: "The newest version of the protocol that the node speaks."}
        estimates: {type: boolean, description: "The node wants the estimates that the registration offers."}
    Estimates:
      type: object
      properties:
        estimates:
          type: array
          maxItems: 256
          description: Answers to the last shapes. One with neither start nor refusal says that the executor doesn't know.
          items:
            type: object
            required: [id]
            properties:
              id: {type: string, description: "That of the shape."}
              start: {type: string, format: date-time, description: "When such a job would start if it were submitted now."}
              refusal: {type: string, description: "Why the batch system would never run it, for the user."}
              away: {type: boolean, description: "The refusal lasts only while machines are out of service."}
    Shapes:
      type: object
      required: [shapes]
      properties:
        shapes:
          type: array
          items:
            type: object
            description: The members are those that a despatch would have.
            required: [id, resources, walltimeSeconds]
            properties:
              id: {type: string}
              resources: {$ref: "#/components/schemas/Capacity"}
              attributes: {$ref: "#/components/schemas/Attributes"}
              queue: {type: object, additionalProperties: {type: string}}
              walltimeSeconds: {type: number}
              machines: {type: integer, description: "How many machines have the resources each. Absent: 1."}
              notBefore: {type: string, format: date-time, description: "The earliest start that the user wants. Absent: now."}
    Closure:
      type: object
      properties:
        executor: {type: string, description: "Its name; absent: the whole node."}
        from: {type: string, format: date-time, description: "Absent: at once."}
        to: {type: string, format: date-time, description: "Absent: until somebody resumes."}
        stop: {type: boolean, description: "Running sessions are stopped and queued again, with their checkpoints. That uses up no attempt and is not charged."}
        stopAfterSeconds: {type: integer, minimum: 0, maximum: 31536000, default: 0, description: "How long after from they are stopped. Needs stop."}
        reason: {type: string, maxLength: 500, description: What users are told.}
        by: {type: string, readOnly: true, description: Who ordered it.}
    ClosureList:
      type: object
      required: [closures]
      properties:
        closures: {type: array, items: {$ref: "#/components/schemas/Closure"}}
    Drained:
      allOf:
        - {$ref: "#/components/schemas/Closure"}
        - type: object
          required: [running]
          properties:
            running:
              type: array
              description: Sessions that are planned to run into that time.
              items:
                type: object
                required: [uuid, user, ends]
                properties:
                  uuid: {$ref: "#/components/schemas/UUID"}
                  user: {type: string}
                  name: {type: string}
                  ends: {type: string, format: date-time}
    ExecutorList:
      type: object
      required: [executors]
      properties:
        executors:
          type: array
          items:
            type: object
            required: [uuid, name, alive]
            properties:
              uuid: {$ref: "#/components/schemas/UUID"}
              name: {type: string}
              kinds: {type: array, items: {type: string}}
              capacity: {$ref: "#/components/schemas/Capacity"}
              machines: {type: array, items: {$ref: "#/components/schemas/Capacity"}, description: "One of them has to hold a session. Absent: one session can have all of the capacity."}
              windows: {type: array, items: {$ref: "#/components/schemas/Window"}}
              simulated: {type: boolean}
              alive: {type: boolean}
              sick: {type: string, description: Why it gets only trial jobs; absent if it is healthy.}
              signedOff: {type: boolean, description: It takes no more work.}
              lastSeen: {$ref: "#/components/schemas/Time"}
              running: {type: integer}
              closures: {type: array, items: {$ref: "#/components/schemas/Closure"}, description: "When it takes no new work, by an operator's order for it or for the whole node."}
    Lease:
      type: object
      required: [seconds, expires]
      properties:
        seconds: {type: integer}
        expires: {$ref: "#/components/schemas/Time"}
    Name:
      type: object
      required: [id]
      properties:
        id: {type: string}
        name: {type: string}
    Despatch:
      description: One attempt at one session.
      type: object
      required: [historyRef, fence, attempt, lease, session, identification, resources, sequence]
      properties:
        gang:
          type: object
          description: Of a session on several machines, each of which has the resources. A batch system gets no rank, hosts and key.
          required: [machines]
          properties:
            machines: {type: integer}
            launcher: {type: string}
            ranks: {type: integer}
            rank: {type: integer, description: "This machine's number; absent: 0, which reports the logs, results and usage of all."}
            hosts: {type: array, items: {type: string}, description: "The machines' addresses, by rank."}
            key: {type: string, description: "A secret of this attempt's machines. Only sent over https."}
        checkpoint:
          type: object
          description: For executors that have registered checkpoints. Make a directory, name it in $STARLING_CHECKPOINT, and send it after a stop with the reason PREEMPTED.
          required: [maxBytes]
          properties:
            maxBytes: {type: integer, minimum: 0, description: "The largest archive that the node accepts; 0: none."}
            atLimit: {type: boolean, description: "Send it also when the walltime is over, or the program exits with status 85."}
            restore:
              type: object
              description: The tar archive to unpack there before the first action, in the form of an action's stage. If that fails, the attempt fails.
              properties:
                data: {type: string}
                kind: {type: string}
                path: {type: string}
                location: {type: string}
                sha256: {type: string}
                here: {type: boolean}
                unpack: {type: boolean}
        tracked: {type: string, description: "A directory that later sessions may inherit: list its changes with the manifest."}
        joins: {type: boolean, description: "The job reads the results of several jobs of its layers: leave out the paths that conflict, instead of failing."}
        delivered: {type: array, items: {type: string}, description: "Paths whose content the node sends on: what was staged there is a result, changed or not."}
        historyRef: {$ref: "#/components/schemas/UUID"}
        fence: {type: integer, description: "Goes into every report."}
        attempt: {type: integer}
        lease: {$ref: "#/components/schemas/Lease"}
        session:
          type: object
          properties:
            uuid: {$ref: "#/components/schemas/UUID"}
            url: {type: string, format: uri}
            partOf: {type: string, description: "The UUID of its array or workflow, if it has one."}
        identification:
          type: object
          properties:
            tag: {$ref: "#/components/schemas/Name"}
            programme: {$ref: "#/components/schemas/Name"}
            proposal: {$ref: "#/components/schemas/Name"}
            user: {$ref: "#/components/schemas/Name"}
            group: {$ref: "#/components/schemas/Name"}
        resources: {$ref: "#/components/schemas/Capacity"}
        attributes: {allOf: [{$ref: "#/components/schemas/Attributes"}], description: "What the machine must have: of each name any one of the values, as the executor has registered them."}
        queue:
          type: object
          description: Where an executor with a batch system is to submit the attempt, by the site's policy. What is absent is for the executor to choose.
          properties:
            partition: {type: string}
            account: {type: string}
            qos: {type: string}
            reservation: {type: string}
            login: {type: string, description: "The Unix user of the job. Only an executor with the kind urn:starling:executor:login-1.0 gets such jobs, and it gets no others."}
        trace: {$ref: "#/components/schemas/Trace"}
        span: {type: string, pattern: "^[0-9a-f]{16}$", description: "The part of the trace that the node has recorded for this despatch, if any: spans of the executor's own go below it."}
        storage:
          type: array
          description: The session's storage resources; their sizes are part of resources.storage.
          items:
            type: object
            required: [id, size]
            properties:
              id: {$ref: "#/components/schemas/UUID"}
              name: {type: string}
              size: {type: integer, description: "GiB; more is a failure."}
              keepSeconds: {type: integer, description: "How long after the end it is kept; then it is removed."}
              keepUntil: {allOf: [{$ref: "#/components/schemas/Time"}], description: "Until when it is kept at least."}
              existing: {type: boolean, description: "An earlier session has left it: it is mounted with what it holds."}
        walltimeSeconds: {type: number, description: "How long the run action may take; then comes the order to stop."}
        runAfterSeconds: {type: number, description: "How long after the despatch the first run action may begin at the earliest. Stage the inputs meanwhile."}
        graceSeconds: {type: number, description: "How long the site lets a program go on after SIGTERM."}
        serial: {type: integer, description: "Counts the node's despatches, and one for several machines as so many. Derive from it what must differ between jobs that share a directory, such as process ids."}
        shared: {type: boolean, description: "The node reads the attempt's files where they lie, in the shared directory: send none, and report their locations."}
        sequence: {type: array, items: {$ref: "#/components/schemas/Action"}}
    Action:
      type: object
      required: [id, kind]
      properties:
        id: {type: string}
        kind: {type: string}
        stage:
          type: object
          properties:
            data: {type: string}
            name: {type: string}
            kind: {type: string}
            location: {type: string}
            sha256: {type: string}
            checksums: {type: object, additionalProperties: {type: string}, description: "What else is known of the content, in hexadecimal digits, by algorithm: adler32, md5, sha1, sha512. Only executors with urn:starling:data:checksums-1.0 among their kinds get data that have any, or those that register the kind of the data itself."}
            bytes: {type: integer}
            authorization:
              type: object
              required: [scheme, expires]
              description: What the data's server wants to see in the Authorization header. It goes to the very origin of location and nowhere else. Only executors with urn:starling:data:token-1.0 among their kinds get it, over TLS or on the node's own machine.
              properties:
                scheme: {type: string, enum: [Bearer]}
                token: {type: string, description: "For memory only: absent in whatever was kept of a despatch."}
                expires: {$ref: "#/components/schemas/Time"}
            files: {type: integer, description: "How many files a dataset has, if the action is for all of them. Only executors with urn:starling:data:listing-1.0 among their kinds get this, listing, replicas and inPlace."}
            listing: {type: string, description: "The URL of a page, {files, next}, that begins with this file or the dataset's first. Each of its files is a stage with fresh tokens."}
            workLinks: {type: string, description: "A pattern, relative to path, of the links .work in an archive of results. Remove them unless the job names .work."}
            replicas: {type: array, items: {type: object, properties: {location: {type: string}, authorization: {type: object}}}, description: Other copies to try in order.}
            inPlace: {type: object, properties: {root: {type: string}, path: {type: string}, bytes: {type: integer}, parts: {type: array, items: {type: object, properties: {at: {type: string}, path: {type: string}, link: {type: string}}}}}, description: "Where it lies on the site's file system. Mount it read-only if the server at location gives its first byte. In the shared directory it has parts instead of a path, and no server is asked: mount each path at its place below the stage's path, following no link, or make a link there."}
            path: {type: string}
            mode: {type: string}
            file: {type: string, description: "What the file is called there, where that isn't the last part of the location. Only executors with urn:starling:executable:task-1.0 among their kinds get it."}
        run:
          type: object
          properties:
            executable: {type: object, additionalProperties: true, description: As the user wrote it.}
            step: {type: integer, description: "Which of a task's steps it is, from 1; absent: it is no task."}
            authorization:
              type: object
              required: [scheme, expires]
              description: What the service wants to see that runs the program as its user. Executors get it that have urn:starling:run:token-1.0# and that service's URL among their kinds, over TLS or on the node's own machine.
              properties:
                scheme: {type: string, enum: [Bearer]}
                token: {type: string, description: "For memory only: absent in whatever was kept of a despatch."}
                expires: {$ref: "#/components/schemas/Time"}
            volumes:
              type: array
              items:
                type: object
                properties:
                  path: {type: string}
                  mode: {type: string}
                  name: {type: string}
                  storage: {type: string, description: "The id of the storage that is mounted; absent for data."}
        value: {description: "A user's own action."}
    Updates:
      type: object
      required: [fence, updates]
      properties:
        fence: {type: integer}
        updates:
          type: array
          items: {$ref: "#/components/schemas/ReportedUpdate"}
        walltimeSeconds: {type: number, minimum: 0, description: "For how long the executor lets the work run, as far as it knows. If the node knows better, it answers at once."}
        usage: {$ref: "#/components/schemas/ReportedUsage"}
        unsent: {type: string, description: "Why results can't reach the node at present. While reports have it, the job waits for them, also past its time limit."}
    ReportedUsage:
      description: What the program has really used so far. It replaces what was reported before. Nothing is charged by it.
      type: object
      required: [seconds]
      properties:
        seconds: {type: number, minimum: 0, description: "How long it had run at the last measurement."}
        cpuSeconds: {type: number, minimum: 0}
        peakMemoryBytes: {type: integer, format: int64, minimum: 0}
        samples:
          type: array
          maxItems: 120
          items:
            type: object
            required: [seconds, cpuSeconds, memoryBytes]
            properties:
              seconds: {type: number, minimum: 0, description: "Since the program started."}
              cpuSeconds: {type: number, minimum: 0, description: "Since the program started."}
              memoryBytes: {type: integer, format: int64, minimum: 0, description: "The most since the sample before."}
    ReportedUpdate:
      type: object
      required: [key, type, time]
      properties:
        key: {type: string, description: "Unique in the attempt; the same again changes nothing."}
        type: {type: string, enum: [action-started, action-completed, action-failed, exposure, log, progress, file, connector, connector-closed, heartbeat]}
        action: {type: string}
        time: {$ref: "#/components/schemas/Time"}
        message: {type: string}
        progress: {type: number, minimum: 0, maximum: 1}
        bytes:
          description: How much a stage-data action that is completed has fetched. By it the node learns how fast data come.
          type: integer
          minimum: 0
        exposure: {$ref: "#/components/schemas/Exposure"}
        file: {$ref: "#/components/schemas/File"}
        connector: {$ref: "#/components/schemas/Endpoint"}
        step: {$ref: "#/components/schemas/ReportedStep"}
        machine: {type: object, properties: {name: {type: string}, size: {$ref: "#/components/schemas/Capacity"}}, description: "Where a program has started, if the executor has several machines."}
        vacated: {type: boolean, description: "In a log line: the job has left its machines, and only waits for its files. The node frees its booking."}
        packages:
          type: string
          enum: [installing, ready, reused, warning]
          description: Makes a log line a message of the job about its requirements. `installing` holds until the next such line.
        consent:
          description: Makes a log line the reply to `proposedSeconds`. The message of a refusal says why.
          type: object
          required: [seconds, given]
          properties: {seconds: {type: number}, given: {type: boolean}}
    ReportedStep:
      description: How a run action of a task went.
      type: object
      required: [action, start, end]
      properties:
        action: {type: string, description: "Its id: run-1"}
        start: {$ref: "#/components/schemas/Time"}
        end: {$ref: "#/components/schemas/Time"}
        exitCode: {type: integer}
        stdout: {allOf: [{$ref: "#/components/schemas/FilePart"}], description: "Which part it has written of the attempt's file of role stdout."}
        stderr: {allOf: [{$ref: "#/components/schemas/FilePart"}], description: "The same of stderr."}
    Endpoint:
      description: A way into a running attempt, as its executor opens it. The end of the attempt closes it.
      type: object
      required: [name]
      properties:
        name: {type: string, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$", description: "Unique in the session; the same again replaces it."}
        protocol: {type: string, enum: [HTTP, HTTPS, TCP]}
        origin: {type: string, description: "Scheme, IP address and port, within the registered origins: http://172.18.0.2:8888"}
        path: {type: string, description: "What /sessions/{uuid}/connect/{name}/ stands for at the origin; / where absent."}
        url: {type: string, format: uri, maxLength: 1000, description: "A page of another service (https), which lets browsers in by itself: the owner is told it, and the node leads nobody there. It stands instead of the origin."}
        whole: {type: boolean, description: "Whether nothing but the attempt's own program answers at the origin. Then all of its paths can be reached where the node has a host for each connector, and path is only where its pages begin."}
    Exposure:
      type: object
      required: [id]
      properties:
        id: {type: string}
        action: {type: string}
        start: {$ref: "#/components/schemas/Time"}
        end: {$ref: "#/components/schemas/Time"}
        files: {type: array, items: {$ref: "#/components/schemas/File"}}
    File:
      type: object
      required: [name]
      properties:
        name: {type: string, description: "2048 bytes at most, without control characters. A report with another is refused."}
        location: {type: string, description: "A URL; what is file:// in the node's work directory the node serves itself."}
        bytes: {type: integer}
        sha256: {type: string}
        role: {type: string, enum: [output, stdout, stderr, manifest, pack]}
        storage: {type: string, description: "The storage that holds it and outlives the session: the file is listed as long as that is kept."}
    SoftwareList:
      type: object
      required: [software]
      properties:
        software: {type: array, items: {$ref: "#/components/schemas/Software"}}
        messages: {type: array, items: {type: string}, description: "What is missing or old, and why."}
    Software:
      type: object
      required: [name, format, location]
      properties:
        name: {type: string, description: "By which requests name it, with the version after an @."}
        version: {type: string}
        description: {type: string}
        status: {type: string, description: "ALPHA, BETA, TESTING, STABLE or DEPRECATED; absent where the service doesn't say."}
        format: {type: string, enum: [docker, singularity]}
        location: {type: string, description: "Where the image is pulled from."}
        digest: {type: string}
        architecture: {type: string, description: "Of the machines that run it, such as amd64."}
        cores: {type: integer, minimum: 1, description: "The least that it needs."}
        memory: {type: integer, minimum: 1, description: "The least that it needs, in GiB."}
        gpu: {type: boolean, description: "Whether it needs one."}
    SoftwareRegistration:
      type: object
      required: [image]
      properties:
        image: {type: string, description: "Where it is pulled from."}
        service: {type: string, description: "The service that lists it; absent is the first that takes images."}
    Uploads:
      type: object
      required: [location, largestBytes, spaceBytes, usedBytes, retentionSeconds]
      properties:
        location: {type: string, format: uri, description: "What the location of every file begins with that is sent here."}
        layers: {type: boolean, description: "Whether a session can inherit a working directory, by data at workdir:JOB."}
        largestBytes: {type: integer, description: "Of one file."}
        spaceBytes: {type: integer, description: "Of all your files here."}
        usedBytes: {type: integer}
        retentionSeconds: {type: number, description: "How long a file is kept that no session uses."}
    DeletedUploads:
      type: object
      required: [deletedFiles, deletedBytes, keptFiles, keptBytes]
      properties:
        deletedFiles: {type: integer}
        deletedBytes: {type: integer}
        keptFiles: {type: integer, description: "Those that sessions or offers need, or that are being sent."}
        keptBytes: {type: integer}
    Received:
      type: object
      required: [bytes]
      properties:
        bytes: {type: integer, minimum: 0, description: "From the beginning of the file, without a gap."}
        files: {type: integer, minimum: 1, description: "Of an archive."}
        similar: {type: boolean, description: "Of a piece with a sample: it wasn't taken, since the file may be there already."}
    UpdatesAnswer:
      type: object
      required: [accepted, duplicates, lease]
      properties:
        accepted: {type: integer}
        duplicates: {type: integer}
        lease: {$ref: "#/components/schemas/Lease"}
        stop: {$ref: "#/components/schemas/Stop"}
        walltimeSeconds: {type: number, minimum: 0, description: "How long the run action may take in all, if the user has asked for more time since the despatch."}
        proposedSeconds: {type: number, minimum: 0, description: "Asks an executor with `confirmsWalltime` whether the run action could take so long in all. It is repeated until a `consent` replies."}
        shells: {type: array, items: {type: string}, description: "The ids of shells that the owner of the job waits for. Each is repeated until the executor has connected to it."}
    Stop:
      description: "The order to stop the work, and then to complete the attempt as always."
      type: object
      required: [reason]
      properties:
        reason: {type: string, enum: [CANCELLED, WALLTIME, PREEMPTED, MACHINE], description: "PREEMPTED: an urgent job needs the machine, or it is drained; the session will run again. MACHINE: another machine of the session has failed or ended."}
        message: {type: string}
        deadline: {allOf: [{$ref: "#/components/schemas/Time"}], description: "Until when the program may go on, to save what it has. Kill what still runs then."}
    Completion:
      type: object
      required: [fence, key, time, outcome]
      properties:
        fence: {type: integer}
        key: {type: string}
        time: {$ref: "#/components/schemas/Time"}
        ids: {type: object, additionalProperties: {type: string}}
        outcome: {type: string, enum: [COMPLETED, PARTIAL, FAILED, ABANDONED]}
        failure: {$ref: "#/components/schemas/Failure"}
        checkpointChanged: {type: boolean, description: "With atLimit: the program has changed its checkpoint, and that was sent."}
        provenance:
          type: object
          properties:
            inputs: {type: object, additionalProperties: {type: string}, description: "The SHA-256 of what each action has fetched, by its id."}
            images: {type: object, additionalProperties: {type: string}, description: "The digest of the image that each action has run, as sha256:HEX."}
            packages: {type: array, maxItems: 2000, items: {type: string}, description: "What was installed for the requirements of a process, each as NAME==VERSION."}
            origins:
              type: object
              description: Which code some of the packages have, by the texts in `packages`.
              additionalProperties:
                type: object
                properties:
                  url: {type: string, description: "Without a password. Absent for a package from an index or a channel."}
                  revision: {type: string, description: "The branch or tag that was asked for."}
                  commit: {type: string}
                  sha256: {type: string}
                  build: {type: string, description: "Of a conda package."}
            repoDigests: {type: object, additionalProperties: {type: array, maxItems: 16, items: {type: string}}, description: "All digests by which registries know each of these images."}
        warnings: {type: array, items: {type: string}, description: "For the job's user, who gets the first five if the attempt has completed."}
        checkpointError: {type: string, description: "Why the checkpoint of a preempted attempt was not saved. Its user is told."}
        resources: {type: array, items: {$ref: "#/components/schemas/UsedResource"}}
        quality: {type: array, items: {$ref: "#/components/schemas/Quality"}}
        usage: {$ref: "#/components/schemas/ReportedUsage"}
        files: {type: array, items: {$ref: "#/components/schemas/File"}}
        manifest:
          type: object
          description: All results as a tree, from version 4 of the protocol on. See docs/executor.md.
          required: [file]
          properties:
            file: {$ref: "#/components/schemas/File"}
            changes: {$ref: "#/components/schemas/File"}
            pack: {$ref: "#/components/schemas/File"}
            places: {type: array, items: {$ref: "#/components/schemas/File"}}
            unlisted: {type: integer, description: "How many results are not among the completion's files."}
        exitCode: {type: integer}
        cause: {type: string, description: "Why the program has ended: exit, memory, time or stop. Without it, or with another word, the node infers that."}
        steps: {type: array, description: "The run actions of a task that have ended, in their order.", items: {$ref: "#/components/schemas/ReportedStep"}}
    UsedResource:
      type: object
      required: [name, amount]
      properties:
        name: {type: string}
        amount: {type: string, description: "A decimal number. A JSON number is taken, too."}
        unit: {type: string, description: "s, min, h, GiB s, B, MiB and the like are converted; absent, it is the resource's own."}

    # The record.
    Period: {type: string, description: "A semester: 2026B"}
    AttemptPhase: {type: string, enum: [DESPATCHED, RUNNING, STALLED, COMPLETED, PARTIAL, FAILED, ABANDONED]}
    Decimal: {type: string, description: "A decimal number", pattern: '^-?[0-9]+(\.[0-9]+)?$'}
    Failure:
      type: object
      required: [code]
      properties:
        code: {type: integer}
        message: {type: string}
        retry: {type: boolean, description: "Try it again. Absent, it is true where there is a veto."}
        unstarted: {type: boolean, description: "No program of the attempt has begun, or ever will. Leave it out unless that is certain."}
        doubtful: {type: boolean, description: "With code 607: the job may have caused it, for example by its image. Only nodes that don't know probe read it."}
        probe: {type: string, enum: [passed, failed], description: "How a test job without anything of a user's has ended, which the executor ran after this failure."}
        vetoSeconds: {type: integer, minimum: 0, description: "How long not to try it again."}
    Quality:
      type: object
      required: [id, value]
      properties:
        id: {type: string}
        value: {type: number}
        description: {type: string}
    Amount:
      type: object
      required: [name, amount]
      properties:
        name: {type: string}
        amount: {$ref: "#/components/schemas/Decimal"}
        unit: {type: string}
    Party:
      type: object
      required: [id]
      properties:
        id: {type: string}
        name: {type: string}
    UpdateList:
      type: object
      required: [updates]
      properties:
        updates: {type: array, items: {$ref: "#/components/schemas/RecordedUpdate"}}
        next: {$ref: "#/components/schemas/Next"}
    RecordedUpdate:
      description: What an executor reported, with its own time and the node's.
      type: object
      required: [key, type]
      properties:
        key: {type: string}
        type: {type: string, enum: [action-started, action-completed, action-failed, exposure, file, log]}
        time: {$ref: "#/components/schemas/Time"}
        recorded: {$ref: "#/components/schemas/Time"}
        action: {type: string}
        text: {type: string}
        exposure: {$ref: "#/components/schemas/Exposure"}
        file: {$ref: "#/components/schemas/File"}
    HistoryEntry:
      description: The record of one execution attempt.
      type: object
      required: [historyRef, session, phase, attempt, node, owners, opened]
      properties:
        historyRef: {$ref: "#/components/schemas/UUID"}
        session: {$ref: "#/components/schemas/UUID"}
        name: {type: string, description: "The session's."}
        phase: {$ref: "#/components/schemas/AttemptPhase"}
        pending: {type: boolean, description: "Some of it is known to this node and not in the log yet."}
        attempt: {type: integer}
        node: {type: string}
        executor: {$ref: "#/components/schemas/UUID"}
        executorName: {type: string}
        owners:
          type: object
          required: [user]
          properties:
            tag: {$ref: "#/components/schemas/Party"}
            programme: {$ref: "#/components/schemas/Party"}
            proposal: {$ref: "#/components/schemas/Party"}
            user: {$ref: "#/components/schemas/Party"}
            group: {$ref: "#/components/schemas/Party"}
            countsMember: {type: boolean, description: "It counts against its user's limit within the proposal, whether or not she has one."}
        period: {$ref: "#/components/schemas/Period"}
        trace: {$ref: "#/components/schemas/Trace"}
        opened: {$ref: "#/components/schemas/Time"}
        started: {$ref: "#/components/schemas/Time"}
        stalled: {$ref: "#/components/schemas/Time"}
        exchange: {description: "The rate at which the site's price was converted to the currency of the payer's limit.", $ref: "#/components/schemas/ExchangeRate"}
        superseded: {type: boolean, description: "The session was taken from this attempt's site. The attempt doesn't count, and isn't charged."}
        ended: {$ref: "#/components/schemas/Time"}
        updated: {$ref: "#/components/schemas/Time"}
        progress:
          type: object
          properties:
            time: {$ref: "#/components/schemas/Time"}
            fraction: {type: number}
            message: {type: string}
        actions:
          type: array
          items:
            type: object
            required: [id]
            properties:
              id: {type: string}
              started: {$ref: "#/components/schemas/Time"}
              completed: {$ref: "#/components/schemas/Time"}
              failed: {$ref: "#/components/schemas/Time"}
              message: {type: string, description: "Why it failed."}
        exposures: {type: array, items: {$ref: "#/components/schemas/Exposure"}}
        files: {type: array, items: {$ref: "#/components/schemas/File"}}
        log: {type: array, items: {$ref: "#/components/schemas/Note"}}
        omitted: {type: integer, description: "How many exposures and files are left out here; /history/{ref}/updates has all."}
        resources: {type: array, description: "What was used.", items: {$ref: "#/components/schemas/Amount"}}
        estimate: {type: array, items: {$ref: "#/components/schemas/Amount"}}
        charges: {type: array, items: {$ref: "#/components/schemas/Amount"}}
        tariff: {type: string}
        corrected: {$ref: "#/components/schemas/Adjustment"}
        adjustments: {type: array, description: "Corrections, discounts and refunds, oldest first.", items: {$ref: "#/components/schemas/Adjustment"}}
        bill:
          description: What became of the charges, where it isn't simply that all of them are on the payer's account.
          type: array
          items:
            type: object
            required: [resource, due, billed]
            properties:
              resource: {type: string}
              unit: {type: string}
              due: {$ref: "#/components/schemas/Decimal"}
              returned: {$ref: "#/components/schemas/Decimal"}
              billed: {$ref: "#/components/schemas/Decimal"}
              unbilled: {$ref: "#/components/schemas/Decimal"}
        failure: {$ref: "#/components/schemas/Failure"}
        exitCode: {$ref: "#/components/schemas/ExitCode"}
        cause: {type: string, description: "Why it has failed, such as memory or time, where the failure's code doesn't say that."}
        quality: {type: array, items: {$ref: "#/components/schemas/Quality"}}
        notes: {type: array, items: {$ref: "#/components/schemas/Note"}}
    Adjustment:
      description: >-
        A correction, with all that is said to have been used and what it costs from now on; or a discount or a refund,
        with the amounts that were given back.
      type: object
      required: [id, kind, time, by, reason]
      properties:
        id: {$ref: "#/components/schemas/UUID"}
        kind: {type: string, enum: [correction, discount, refund]}
        time: {$ref: "#/components/schemas/Time"}
        by: {type: string}
        reason: {type: string}
        resources: {type: array, items: {$ref: "#/components/schemas/Amount"}}
        charges: {type: array, items: {$ref: "#/components/schemas/Amount"}}
        tariff: {type: string}
        amounts: {type: array, items: {$ref: "#/components/schemas/Amount"}}
    CompletionAnswer:
      allOf:
        - {$ref: "#/components/schemas/HistoryEntry"}
        - type: object
          properties:
            duplicate: {type: boolean, description: "This very completion had been taken before."}
            messages: {type: array, items: {type: string}, description: "What of the report comes to nothing, and why."}
    Note:
      type: object
      required: [text]
      properties:
        time: {$ref: "#/components/schemas/Time"}
        text: {type: string}
        kind: {type: string, description: "results-sent or results-lost, on the note that says whether the job's results have reached their place."}
    HistoryList:
      type: object
      required: [history]
      properties:
        history: {type: array, items: {$ref: "#/components/schemas/HistoryEntry"}}
        next: {$ref: "#/components/schemas/Next"}
    HistoryRows:
      type: object
      required: [rows]
      properties:
        rows:
          type: array
          items:
            type: object
            required: [historyRef, phase, opened]
            properties:
              historyRef: {$ref: "#/components/schemas/UUID"}
              session: {$ref: "#/components/schemas/UUID"}
              name: {type: string}
              phase: {$ref: "#/components/schemas/AttemptPhase"}
              pending: {type: boolean, description: "Some of it is known to this node, and not on record yet."}
              superseded: {type: boolean, description: "The session was taken from its site, so it does not count."}
              opened: {$ref: "#/components/schemas/Time"}
              ended: {$ref: "#/components/schemas/Time"}
              charged: {$ref: "#/components/schemas/Amount"}
        next: {$ref: "#/components/schemas/Next"}
    ChargeList:
      type: object
      required: [charges]
      properties:
        charges:
          type: array
          items:
            type: object
            required: [month, attempts]
            properties:
              month: {type: string, description: "2026-12"}
              node: {type: string, description: "Where they ran. Absent only with by=user."}
              user: {type: string, description: "With by=user."}
              userName: {type: string}
              proposal: {type: string, description: "Which paid; absent: users paid themselves."}
              attempts: {type: integer}
              charges: {type: array, items: {$ref: "#/components/schemas/Amount"}}
        archived:
          description: For a proposal, programme or TAG without dates, what closings have removed. With it, a period's rows add up to its budgets' charges.
          type: array
          items:
            type: object
            required: [period, charges]
            properties:
              period: {$ref: "#/components/schemas/Period"}
              charges: {type: array, items: {$ref: "#/components/schemas/Amount"}}
        closed:
          description: For other questions, the closed periods whose archived attempts may be missing.
          type: array
          items: {$ref: "#/components/schemas/Period"}
    Verdict: {type: string, enum: [allowed, denied]}
    AuditRecord:
      description: One decision on somebody's behalf, or as many of the same as were put into one.
      type: object
      required: [id, time, node, user, action, object, decision, rule]
      properties:
        id: {$ref: "#/components/schemas/UUID"}
        time: {type: string, format: date-time}
        node: {type: string, description: "The node that decided."}
        via: {type: array, items: {type: string}, description: "The nodes that it was asked through, the first one first."}
        user: {type: string}
        issuer: {type: string, description: "Who says that it was this user."}
        roles: {type: array, items: {type: string}}
        action: {type: string, description: "accept, direct, reject, cancel, extend, hold, release, front, read, open, connect, link, shell, ask, list, register, drive, allocate, enrol, correct, credit, leave, expel and others."}
        object: {type: string, description: "Of what: its kind and name, as session:UUID."}
        route: {type: string, description: "The method and the pattern of the path, as GET /metrics, if the user lacked the role for that."}
        decision: {$ref: "#/components/schemas/Verdict"}
        rule: {type: string, description: "What decided it: owner, a role, or a rule of the site's policy."}
        reason: {type: string, description: "What the user was told."}
        concealed: {type: boolean, description: "The user was told that there is no such thing, and isn't shown this record."}
        count: {type: integer, description: "How many decisions it stands for, where they are several."}
        until: {type: string, format: date-time, description: "When the last of them was made."}
        trace: {$ref: "#/components/schemas/Trace"}
        pending: {type: boolean, description: "It is known to this node and not in the log yet."}
    AuditList:
      type: object
      required: [audit]
      properties:
        audit: {type: array, items: {$ref: "#/components/schemas/AuditRecord"}}
        next: {$ref: "#/components/schemas/Next"}
    AccountID: {type: string, pattern: "^[0-9a-f]{32}$"}
    Side:
      description: >-
        What an owner used, was charged, has held and was allocated, and what a hard limit forbade to charge; and what
        nodes provided, earned, reserved, granted and waived for it.
      type: string
      enum: [used, charged, held, allocated, unbilled, provided, income, reserved, granted, waived]
    AccountList:
      type: object
      required: [accounts]
      properties:
        accounts:
          type: array
          items:
            type: object
            required: [id, owner, resource, period, side, balance]
            properties:
              id: {$ref: "#/components/schemas/AccountID"}
              owner: {type: string, description: "kind:id"}
              resource: {type: string}
              unit: {type: string}
              period: {$ref: "#/components/schemas/Period"}
              side: {$ref: "#/components/schemas/Side"}
              balance: {$ref: "#/components/schemas/Decimal"}
              entries: {type: integer}
              pending: {type: boolean, description: "Some of it is known to this node and not in the log yet."}
        next: {$ref: "#/components/schemas/Next"}
    EntryList:
      type: object
      required: [entries]
      properties:
        entries:
          type: array
          items:
            type: object
            required: [account, number, time, amount, kind]
            properties:
              account: {$ref: "#/components/schemas/AccountID"}
              number: {type: integer}
              time: {$ref: "#/components/schemas/Time"}
              amount: {$ref: "#/components/schemas/Decimal"}
              unit: {type: string}
              kind: {type: string, enum: [usage, charge, hold, release, void, allocation, correction, discount, refund]}
              session: {$ref: "#/components/schemas/UUID"}
              historyRef: {$ref: "#/components/schemas/UUID"}
              hold: {type: string}
              adjustment: {$ref: "#/components/schemas/UUID"}
              tariff: {type: string}
              counter: {$ref: "#/components/schemas/AccountID"}
              pending: {type: boolean, description: "It is known to this node and not in the log yet."}
        next: {$ref: "#/components/schemas/Next"}
    Line:
      type: object
      required: [resource]
      properties:
        resource: {type: string}
        unit: {type: string}
        estimated: {$ref: "#/components/schemas/Decimal"}
        held: {$ref: "#/components/schemas/Decimal"}
        used: {$ref: "#/components/schemas/Decimal"}
        charged: {$ref: "#/components/schemas/Decimal"}
        unbilled: {$ref: "#/components/schemas/Decimal"}
        priced: {$ref: "#/components/schemas/Decimal"}
        corrected: {$ref: "#/components/schemas/Decimal"}
        discounted: {$ref: "#/components/schemas/Decimal"}
        refunded: {$ref: "#/components/schemas/Decimal"}
    Budget:
      type: object
      required: [owner, period, resource, allocated, charged, held, entrusted]
      properties:
        ownerName: {type: string}
        investigator: {type: string}
        unseen: {type: boolean, description: "Of a member: nobody has run a job under this id, so the limit waits for a first one."}
        owner: {type: string, description: "kind:id"}
        period: {$ref: "#/components/schemas/Period"}
        resource: {type: string}
        unit: {type: string}
        limit: {type: string, enum: [soft, hard]}
        state: {type: string, enum: [stopped, withdrawn], description: "Absent while it is open. Nothing of a withdrawn one can be spent: its allocated is what was in use then."}
        start: {$ref: "#/components/schemas/Time"}
        end: {$ref: "#/components/schemas/Time"}
        allocated: {$ref: "#/components/schemas/Decimal"}
        charged: {$ref: "#/components/schemas/Decimal"}
        held: {$ref: "#/components/schemas/Decimal"}
        entrusted: {description: "To nodes, to be spent without asking.", $ref: "#/components/schemas/Decimal"}
        overrun: {description: "What was due beyond a hard limit, and is unbilled. Absent if there is none.", $ref: "#/components/schemas/Decimal"}
        left: {description: "Where there is a limit.", $ref: "#/components/schemas/Decimal"}
        pending: {type: boolean, description: "Some of it is known to this node and not in the log yet."}
        runsOut: {description: "With daily: when it is used up at the rate of the last two weeks; its end, if it lasts. Absent without three days of use.", $ref: "#/components/schemas/Time"}
        days:
          description: With daily, the days (UTC) on which it was charged, the oldest first. The first includes all earlier charges.
          type: array
          items:
            type: object
            required: [day, charged]
            properties:
              day: {type: string, format: date}
              charged: {description: "In all, by the end of that day.", $ref: "#/components/schemas/Decimal"}
        use:
          description: With by=site, what each site has charged, and what was charged for attempts that are archived.
          type: object
          required: [sites]
          properties:
            sites: {type: object, additionalProperties: {$ref: "#/components/schemas/Decimal"}}
            archived: {$ref: "#/components/schemas/Decimal"}
        overdrafts:
          description: >-
            Why a soft limit is below zero: the newest sessions that took more than was left, still held or charged. Nodes
            that can't reach each other both accept what a soft limit leaves; it settles when they meet.
          type: array
          maxItems: 20
          items: {$ref: "#/components/schemas/Overdraft"}
    Overdraft:
      type: object
      required: [session, node, time, amount, left, reason]
      properties:
        session: {$ref: "#/components/schemas/UUID"}
        historyRef: {description: "Of the attempt, where it was charged.", $ref: "#/components/schemas/UUID"}
        node: {type: string}
        time: {$ref: "#/components/schemas/Time"}
        amount: {description: "What it took.", $ref: "#/components/schemas/Decimal"}
        left: {description: "What was left with it, below zero.", $ref: "#/components/schemas/Decimal"}
        apart: {description: "Since when the node had heard nothing from the federation as it accepted, if it hadn't.", $ref: "#/components/schemas/Time"}
        reason: {type: string}
    BudgetList:
      type: object
      required: [budgets]
      properties:
        answer: {type: string, description: "For people: how much is used of the matching allocations, and until when they last. Only the first page has it."}
        budgets: {type: array, items: {$ref: "#/components/schemas/Budget"}}
        members:
          description: >-
            On the first page, the budgets within proposals, with owners such as member:P-7/ben: your own, and all in the proposals
            that you manage. Staff get those of the proposal that owner names.
          type: array
          items: {$ref: "#/components/schemas/Budget"}
        member:
          description: The answer to the parameter member.
          type: object
          required: [id]
          properties:
            id: {type: string}
            name: {type: string}
            unseen: {type: boolean, description: "For managers and staff: nobody has run a job under this id."}
        next: {$ref: "#/components/schemas/Next"}
    FoundData:
      type: object
      required: [data]
      properties:
        data:
          type: array
          items:
            type: object
            required: [name]
            properties:
              name: {type: string}
              catalogue: {type: string, description: by its name in the node's configuration}
              asked: {allOf: [{$ref: "#/components/schemas/Time"}], description: when the catalogue has told}
              files: {type: integer, minimum: 1}
              bytes: {type: integer, minimum: 0, description: of all files; absent where the size of one isn't known}
              checksums:
                type: array
                description: of a single file
                items: {type: object, properties: {type: {type: string}, value: {type: string}}}
              copies:
                type: array
                items:
                  type: object
                  required: [at, files]
                  properties:
                    at: {type: string, description: "a storage element, or the host of URLs"}
                    files: {type: integer, minimum: 1}
                    bytes: {type: integer, minimum: 0}
                    tape: {type: boolean, description: "some must be read from tape first, which takes hours"}
              sites:
                type: array
                description: how long the data take to each site, the nearest first
                items:
                  type: object
                  required: [node, seconds, moved]
                  properties:
                    node: {type: string}
                    seconds: {type: number, minimum: 0}
                    moved: {type: integer, minimum: 0, description: bytes that come from elsewhere}
              problem: {type: string, description: what the catalogue could not tell}
              pending: {type: boolean, description: "the look-up goes on: ask again"}
    PolicyCheck:
      type: object
      required: [node, as, result, offer]
      properties:
        node: {type: string}
        as:
          type: object
          properties:
            user: {type: string}
            issuer: {type: string}
            groups: {type: array, items: {type: string}}
            proposal: {type: string}
        result: {type: string, enum: ["YES", "NO"]}
        rule: {type: string, description: "the rule or quota that decided; absent: none did, and what isn't forbidden is allowed"}
        messages: {type: array, items: {type: string}, description: "why it is NO, or what is cut down"}
        rules:
          type: array
          items:
            type: object
            required: [rule, then, result]
            properties:
              rule: {type: string}
              then: {type: string, enum: [allow, deny, cap, queue]}
              result: {type: string, enum: [match, no match, error, per offer, not reached]}
              detail: {type: string}
        caps:
          type: array
          items:
            type: object
            required: [what, most, rule]
            properties:
              what: {type: string, enum: [cores, memory, storage, gpus, duration, price]}
              most: {type: number, description: "GiB of memory and storage, seconds of the duration"}
              rule: {type: string}
        offer:
          description: The offer for which rules about offers were judged.
          type: object
          required: [start, end, cores, memory, storage, gpus]
          properties:
            start: {$ref: "#/components/schemas/Time"}
            end: {$ref: "#/components/schemas/Time"}
            cores: {type: integer}
            memory: {type: integer, description: GiB}
            storage: {type: integer, description: GiB}
            gpus: {type: integer}
            price: {type: object, additionalProperties: {type: number}, description: by what is charged for}
        quotas:
          type: array
          items:
            type: object
            required: [quota, for, what, used, asked, limit]
            properties:
              quota: {type: string}
              for: {type: string, enum: [user, proposal, group, everybody, workflows]}
              name: {type: string}
              what: {type: string, enum: [sessions, offers, cores, memory, gpus, core hours]}
              used: {type: number}
              asked: {type: number}
              limit: {type: number}
        offline: {type: boolean}
    AllocationOrder:
      description: The start and end of the period are those of the semester that it is named for, unless they are said.
      type: object
      required: [owner, period, limit, amount, reason]
      properties:
        owner: {type: string, description: "kind:id"}
        period: {$ref: "#/components/schemas/Period"}
        start: {$ref: "#/components/schemas/Time"}
        end: {$ref: "#/components/schemas/Time"}
        limit: {type: string, enum: [soft, hard, none]}
        amount: {$ref: "#/components/schemas/Amount"}
        total: {type: boolean, description: "The amount replaces what is allocated. Lists have the difference that it has made."}
        state: {$ref: "#/components/schemas/GrantState"}
        reason: {type: string}
    AllocationRow:
      description: >-
        What it leaves out stays as it is. A new allocation is hard, and has the dates of its semester. Without a period, a row is
        about the owner's allocation with the same start and end, or else with one of them, or else about the semester of the
        middle of its dates, or today's.
      type: object
      required: [owner, amount]
      properties:
        owner: {type: string, description: "kind:id"}
        period: {type: string}
        start: {$ref: "#/components/schemas/Time"}
        end: {$ref: "#/components/schemas/Time"}
        limit: {type: string, enum: [soft, hard, ""]}
        amount: {$ref: "#/components/schemas/Amount"}
        state: {$ref: "#/components/schemas/GrantState"}
    GrantState:
      description: >-
        An order without one keeps it, except that raising a withdrawn grant opens it. A stopped grant refuses all new jobs of its
        owner. The node sets `withdrawn` for a hard total of 0 if the grant is partly used.
      type: string
      enum: [open, stopped, withdrawn]
    Allocation:
      allOf:
        - {$ref: "#/components/schemas/AllocationOrder"}
        - type: object
          required: [id, node, by, time]
          properties:
            id: {$ref: "#/components/schemas/UUID"}
            node: {type: string}
            by: {type: string}
            time: {$ref: "#/components/schemas/Time"}
    AllocationAnswer:
      allOf:
        - {$ref: "#/components/schemas/Allocation"}
        - type: object
          required: [budget]
          properties:
            budget: {$ref: "#/components/schemas/Budget"}
            messages: {type: array, items: {type: string}, description: "Warnings, as of an owner that nobody has seen."}
            unconfirmed: {type: array, items: {type: string}, description: "The sites where the limit may not bind yet. At all others it does."}
            duplicate: {type: boolean}
    AllocationList:
      type: object
      required: [allocations]
      properties:
        allocations: {type: array, items: {$ref: "#/components/schemas/Allocation"}}
        next: {$ref: "#/components/schemas/Next"}
    Owner:
      type: object
      required: [owner]
      properties:
        owner: {type: string, description: "kind:id"}
        name: {type: string}
        parent: {type: string, description: "kind:id"}
        investigator: {type: string, description: "A label of a proposal. An order without it keeps it, and an empty one clears it."}
    Statement:
      description: In a line with adjustments, priced + corrected - discounted - refunded = charged + unbilled.
      type: object
      required: [owner, period]
      properties:
        owner: {type: string, description: "kind:id"}
        name: {type: string}
        period: {$ref: "#/components/schemas/Period"}
        budgets: {type: array, items: {$ref: "#/components/schemas/Budget"}}
        totals: {type: array, items: {$ref: "#/components/schemas/Line"}}
        archived: {type: integer, description: "Attempts that are in the totals and no longer among the sessions, since their period was closed."}
        sessions:
          type: array
          items:
            type: object
            required: [session, user, attempts]
            properties:
              session: {$ref: "#/components/schemas/UUID"}
              name: {type: string}
              parent: {$ref: "#/components/schemas/UUID"}
              parentName: {type: string}
              user: {type: string}
              attempts: {type: integer}
              phase: {$ref: "#/components/schemas/AttemptPhase"}
              ended: {$ref: "#/components/schemas/Time"}
              lines: {type: array, items: {$ref: "#/components/schemas/Line"}}
              pending: {type: boolean, description: "Some of it is known to this node and not in the log yet."}
        next: {$ref: "#/components/schemas/Next"}

    # The federation and its nodes.
    Departed:
      type: object
      required: [remembering]
      properties:
        remembering:
          type: array
          description: The nodes that go on listing it, and why. Each decides by itself who its operators are.
          items:
            type: object
            required: [node, detail]
            properties:
              node: {type: string}
              detail: {type: string}
    NodeList:
      type: object
      required: [nodes]
      properties:
        upgrade: {$ref: "#/components/schemas/Upgrade"}
        outage: {type: string, description: "Which sites are down, and what one more loss would do. Absent if none is."}
        nodes:
          type: array
          items:
            type: object
            required: [name, url, alive]
            properties:
              name: {type: string}
              url: {type: string, description: "By which clients reach it; empty where that isn't known."}
              alive: {type: boolean}
              ageSeconds: {type: number, description: "How old is what is said of it, which it said of itself."}
              answer: {type: string, description: "How full the site is, in a sentence for people."}
              member: {$ref: "#/components/schemas/Member"}
              broker:
                type: object
                description: The entry is no node, but a broker of another make. alive says whether it is asked for offers at present.
                required: [via, heard]
                properties:
                  via: {type: string, description: The node that asks it.}
                  heard: {type: boolean, description: It has answered since that node started.}
                  trouble: {type: string, description: "Why it isn't asked."}
              capacity: {$ref: "#/components/schemas/Capacity"}
              free: {$ref: "#/components/schemas/Capacity"}
              largest: {allOf: [{$ref: "#/components/schemas/Capacity"}], description: "The most of each resource that one session could get, ever."}
              profile:
                type: array
                description: How much of each resource one session could get; each point holds until the next, the last one for ever.
                items:
                  type: object
                  required: [afterSeconds, free]
                  properties:
                    afterSeconds: {type: number, description: "Since the node said so, which was ageSeconds ago."}
                    free: {$ref: "#/components/schemas/Capacity"}
              queue: {type: integer, description: "Sessions that wait for their start."}
              running: {type: integer}
              executors: {type: integer, description: "Those that are alive."}
              closed: {type: boolean, description: It takes no work at present.}
              trouble: {type: string, description: "Which executors are sick, or that jobs wait which none can run."}
              sick: {type: boolean, description: All its executors are sick.}
              maintenance: {type: string, description: "When it takes no new work, by an operator's order; absent where there is none."}
              kinds: {type: array, items: {type: string}, description: "Of executables and data that some executor takes; empty while it isn't known."}
              simulated: {type: array, items: {type: string}, description: Those of kinds that are only simulated.}
              schemes: {type: array, items: {type: string}, description: Those of URLs from which data are fetched.}
              elements:
                type: array
                description: The storage elements of the site.
                items:
                  type: object
                  required: [name]
                  properties:
                    name: {type: string}
                    host: {type: string, description: That of the URLs of what lies in it.}
                    bandwidth: {type: number, description: "How fast the site reads from it, in bytes per second."}
              links:
                type: array
                description: How fast data come to the site.
                items:
                  type: object
                  required: [source, bandwidth]
                  properties:
                    source: {type: string, description: "A storage element, or the host of a URL; * is all others."}
                    bandwidth: {type: number, description: In bytes per second.}
                    samples: {type: integer, description: "How many transfers have taught it; none if it is configured only."}
              rates:
                type: array
                description: What use costs at present, to compare sites. What a session will cost, its offer says.
                items:
                  type: object
                  required: [type]
                  properties:
                    type: {type: string, description: "Of cost, a URN."}
                    unit: {type: string}
                    hour: {type: number, description: "What an hour costs, however small the session."}
                    coreHour: {type: number}
                    memoryHour: {type: number, description: Of a GiB.}
                    storageHour: {type: number, description: Of a GiB.}
                    gpuHour: {type: number}
              computePerformance: {type: number, description: GFLOP/s of a core.}
              maxDurationSeconds: {type: number, description: The longest session that it takes.}
    Member:
      type: object
      description: A node's place in the federation, as the node that is asked knows it. A node that is alone has none.
      required: [name, state, role]
      properties:
        name: {type: string}
        url: {type: string}
        state: {type: string, enum: [alive, dead, left, revoked, unknown, impostor], description: "What gossip says; revoked of a node whose certificate was, so that nobody speaks to it; impostor of one at whose address another node answers; unknown of a node that is in the log and isn't heard of."}
        role: {type: string, enum: [leader, voter, replica, joining, gone], description: "What it is to the replicated log."}
        sinceSeconds: {type: number, description: For how long it has been in its state.}
        ageSeconds: {type: number, description: How old is what it has said of itself.}
        applied: {type: integer, description: The last entry that its copy has.}
        lag: {type: integer, description: How many entries its copy lacks.}
        outbox: {$ref: "#/components/schemas/OutboxStatus"}
        clockSkewSeconds: {type: number, description: "How far its clock is ahead, where that is more than 2 s."}
        gossip: {type: string, description: Where it listens for gossip.}
        raft: {type: string, description: Where it listens for other nodes.}
        server: {type: string, description: Its id in the log.}
        version: {type: string}
        gossipKeys: {type: array, items: {type: string}, description: "Digests of the keys that its gossip can read; the first encrypts what it says."}
        trouble: {type: string, description: "Why it couldn't be spoken to when that was last tried, though it is heard of."}
        self: {type: boolean, description: It is the node that is asked.}
    RevocationList:
      type: object
      properties:
        revocations: {type: array, items: {$ref: "#/components/schemas/Revocation"}}
    Revocation:
      type: object
      description: A certificate that is good for nothing any more, for good.
      properties:
        fingerprint: {type: string, description: The SHA-256 of the certificate.}
        node: {type: string, description: Whose it is.}
        reason: {type: string}
        by: {type: string, description: Who has revoked it.}
        time: {type: string, format: date-time}
    ExchangeRate:
      type: object
      description: One unit of base costs price units of quote. In an order, no price removes the rate.
      required: [base, quote]
      properties:
        base: {type: string}
        quote: {type: string}
        price: {$ref: "#/components/schemas/Decimal"}
    Motion:
      type: object
      description: An order that takes two sites. It has exactly one of these properties.
      properties:
        rate: {$ref: "#/components/schemas/ExchangeRate"}
        grantors:
          type: object
          properties:
            sites: {type: array, items: {type: string}, description: "The sites that may allocate; none: all."}
        requireGrants: {type: boolean, description: "Whether every site refuses the jobs of proposals and their members that no grant pays for."}
        revoke:
          type: object
          description: Clients order this with POST /federation/revocations.
          properties:
            node: {type: string}
            fingerprint: {type: string}
        reinstate: {type: string, description: The node whose revocations are taken back.}
        order: {type: string, readOnly: true, description: "An order about what a removed site has earned or granted. A second site approves it by giving the same order."}
        erase: {type: string, description: "The user who is replaced by a pseudonym at all sites (operators). 404 if the record has nothing of her, 409 while she has work."}
    MotionDecision:
      allOf:
        - {$ref: "#/components/schemas/Motion"}
        - type: object
          required: [inEffect]
          properties:
            inEffect: {type: boolean}
            messages: {type: array, items: {type: string}}
    FederationRules:
      type: object
      properties:
        rates:
          type: array
          items:
            allOf:
              - {$ref: "#/components/schemas/ExchangeRate"}
              - type: object
                properties:
                  time: {$ref: "#/components/schemas/Time"}
                  sites: {type: array, items: {type: string}, description: That approved it.}
        grantors: {type: array, items: {type: string}, description: "The sites that may allocate; none: all."}
        requireGrants: {type: boolean}
        erasures:
          type: array
          description: Users who are erased from the record, while some sites still have their sessions and files; for those who see everything.
          items:
            type: object
            properties:
              user: {type: string}
              time: {$ref: "#/components/schemas/Time"}
              waiting: {type: array, items: {type: string}, description: The sites that haven't finished.}
        pending:
          type: array
          description: Approvals that wait for a second one; for those who see everything.
          items:
            type: object
            properties:
              motion: {$ref: "#/components/schemas/Motion"}
              node: {type: string}
              pseudonym: {type: string, description: Proposed for an erasure. The second site's is taken.}
              reason: {type: string}
              by: {type: string}
              time: {$ref: "#/components/schemas/Time"}
    Dispute:
      type: object
      required: [historyRef, node, payer, user, opened]
      properties:
        historyRef: {$ref: "#/components/schemas/UUID"}
        node: {type: string, description: That ran the attempt.}
        payer: {type: string, description: "kind:id"}
        user: {type: string}
        charged: {type: array, items: {$ref: "#/components/schemas/Amount"}, description: When the dispute was opened.}
        opened: {$ref: "#/components/schemas/DisputeRemark"}
        answer: {$ref: "#/components/schemas/DisputeRemark"}
    DisputeRemark:
      type: object
      properties:
        reason: {type: string}
        by: {type: string}
        time: {$ref: "#/components/schemas/Time"}
    Exclusion:
      type: object
      description: What came of a revocation.
      properties:
        revocations: {type: array, items: {$ref: "#/components/schemas/Revocation"}}
        pending: {type: boolean, description: "Nothing is revoked yet: a second site has to approve."}
        removed: {type: boolean, description: "Whether the node is out of the log, where it could vote."}
        messages: {type: array, items: {type: string}, description: What is still to be done.}
    OutboxStatus:
      type: object
      description: The records that wait at a node for the log.
      properties:
        depth: {type: integer}
        oldestSeconds: {type: number}
    LogStatus:
      type: object
      required: [node]
      properties:
        node: {type: string}
        role: {type: string, description: "leader, follower, candidate, or replica (a member without a vote). A node by itself leads."}
        leader: {type: string, description: "The node that leads; empty while nobody does."}
        term: {type: integer}
        applied: {type: integer, description: "The last entry that this node's copy has."}
        commit: {type: integer, description: "The last entry that it knows to be committed."}
        first: {type: integer, description: "The oldest entry that it keeps; a follower that lacks older ones is sent the whole record."}
        record:
          description: The sum of all that its record holds after an entry. Nodes that have that entry last have the same sum.
          type: object
          required: [entry, sum]
          properties:
            entry: {type: integer}
            sum: {type: string, description: 16 hexadecimal digits.}
        ageSeconds: {type: number, description: "For how long its copy may have been behind the others'."}
        outbox: {$ref: "#/components/schemas/OutboxStatus"}
        upgrade: {$ref: "#/components/schemas/Upgrade"}
        error: {type: string, description: "Why nothing more is recorded."}
    Pledge:
      type: object
      required: [amounts]
      properties:
        node: {type: string, description: Always the node that is asked.}
        period: {type: string, description: "A semester, a year or a month; the current semester if absent."}
        amounts:
          description: Of core-seconds and gpu-seconds in a unit of time (kept in h), and of storage in a unit of data (kept in B).
          type: array
          items: {$ref: "#/components/schemas/Amount"}
        speed: {type: number, readOnly: true, description: "GFLOP/s of a core, from the node's configuration."}
        time: {type: string, format: date-time, readOnly: true}
    UsageReport:
      type: object
      required: [period, start, end, reference]
      properties:
        period: {type: string}
        start: {type: string, format: date-time}
        end: {type: string, format: date-time}
        reference: {type: number, description: GFLOP/s of a normalised core.}
        sites:
          type: array
          items:
            type: object
            required: [site, attempts, pledged, delivered, utilisation]
            properties:
              site: {type: string}
              speed: {type: number, description: "GFLOP/s of a core, if the site states it."}
              attempts: {type: integer}
              pledged: {$ref: "#/components/schemas/ReportedCapacity"}
              delivered: {$ref: "#/components/schemas/ReportedCapacity"}
              utilisation:
                description: Delivered over pledged, where something was pledged.
                type: object
                properties:
                  cores: {type: number}
                  gpus: {type: number}
                  storage: {type: number}
              service:
                description: Absent until the federation's upgrade is finalised.
                type: object
                required: [attempts, energyKWh, carbonKg]
                properties:
                  attempts: {type: integer, description: "Those that these figures cover, with the lost and the superseded."}
                  availability: {type: number, description: The fraction of the observed time in which other sites could reach it.}
                  waits:
                    description: How long jobs took to start. The percentiles are rounded up.
                    type: object
                    properties:
                      jobs: {type: integer}
                      meanSeconds: {type: number}
                      medianSeconds: {type: number}
                      p95Seconds: {type: number}
                  failures: {type: object, additionalProperties: {type: integer}, description: "By cause: program, memory, time, inputs, results, disk, executor, lost, other."}
                  energyKWh: {type: number}
                  carbonKg: {type: number}
                  unknown: {description: "The figures that are 0 only because the site's tariff doesn't state them.", type: array, items: {type: string, enum: [energyKWh, carbonKg]}}
        warnings: {description: "The used grants of the period's name that reach beyond its dates.", type: array, items: {type: string}}
        proposals: {type: array, items: {$ref: "#/components/schemas/OwnerUse"}}
        users: {type: array, items: {$ref: "#/components/schemas/OwnerUse"}}
    OwnerUse:
      type: object
      required: [id, attempts, used]
      properties:
        id: {type: string, description: Empty for the work without a proposal.}
        name: {type: string}
        attempts: {type: integer}
        used: {$ref: "#/components/schemas/ReportedCapacity"}
    ReportedCapacity:
      type: object
      required: [coreHours, normalisedCoreHours, gpuHours, storageBytes]
      properties:
        coreHours: {type: number}
        normalisedCoreHours: {type: number}
        gpuHours: {type: number}
        storageBytes: {type: number, description: The mean over the whole period.}
    Archive:
      description: The attempts of a period that had ended when its closing began. Those that end later go into the next part.
      type: object
      required: [period, part, state, began, node]
      properties:
        period: {type: string}
        part: {type: integer, description: From 1.}
        state: {type: string, enum: [signing, removing, closed]}
        began: {type: string, format: date-time}
        node: {type: string, description: Where it began.}
        sites: {type: array, items: {type: string}, description: The sites that provided or earned something in it.}
        seal:
          type: object
          required: [attempts, sha256]
          properties:
            attempts: {type: integer}
            sha256: {type: string, description: "Of the attempts' records, each with a newline behind it."}
        signatures:
          type: array
          items:
            type: object
            required: [node, time, file, certificate, value]
            properties:
              node: {type: string}
              time: {type: string, format: date-time}
              file: {type: string, description: SHA-256 of the Parquet file that this site wrote.}
              certificate: {type: string, format: byte}
              authority: {type: string, format: byte, description: The certificate of the CA that has issued it.}
              value: {type: string, format: byte}
        removed: {type: integer, description: Attempts that have left the record so far.}
        awaited: {type: array, items: {type: string}, description: The sites that must still sign.}
        witness: {type: boolean, description: One more signature of any site is needed.}
        directory: {type: string, description: "Where this node has the archive, if it has signed."}
        writing: {type: boolean, description: This node is at work on it.}
        written: {type: integer, description: Attempts that this node has written so far.}
        error: {type: string, description: Why this node could not write or sign it.}
        duplicate: {type: boolean, description: The order found nothing to do.}
    Upgrade:
      description: An upgrade that is not finalised.
      type: object
      required: [version, newest]
      properties:
        version: {type: integer, description: Of the commands that the log takes.}
        newest: {type: integer, description: Of the commands that this node knows.}
        olderNodes: {type: array, items: {type: string}, description: The nodes that have an older program.}
    ProtectedResource:
      type: object
      required: [resource, bearer_methods_supported]
      properties:
        resource: {type: string, format: uri, description: The node.}
        resource_name: {type: string}
        authorization_servers: {type: array, items: {type: string, format: uri}, description: The issuers.}
        bearer_methods_supported: {type: array, items: {type: string}}
        starling_login:
          description: With which public client users log in by an issuer, in a browser or by the device flow (RFC 8628).
          type: array
          items:
            type: object
            required: [issuer, client_id]
            properties:
              issuer: {type: string, format: uri}
              client_id: {type: string}
              scopes: {type: array, items: {type: string}, description: To ask for.}
              authorization_endpoint: {type: string, format: uri, description: "Where browsers log in (authorization code with PKCE); absent while the issuer hasn't said."}
              token_endpoint: {type: string, format: uri}
              revocation_endpoint: {type: string, format: uri, description: Where browsers revoke their tokens (RFC 7009).}
              end_session_endpoint: {type: string, format: uri, description: Where browsers log out.}
    Readiness:
      type: object
      required: [ready]
      properties:
        answer: {type: string, description: "Whether the node is well, in a sentence for people: its worst problem, and what to do."}
        ready: {type: boolean}
        drained: {type: boolean, description: "It is well, and takes no new work, as its operator wants it."}
        reasons: {type: array, items: {type: string}}
        messages:
          description: What somebody should look at, though the node takes work; that its outbox grows, say.
          type: array
          items: {type: string}
        planned: {type: array, items: {type: string}, description: "When the node, or an executor, will take no new work, by an operator's order."}
    Index:
      type: object
      required: [service, links]
      properties:
        service: {type: string}
        node: {type: string}
        version: {type: string}
        user: {type: string, description: "Whom the node takes you for."}
        userName: {type: string, description: Your name for people to read. It decides nothing.}
        roles: {type: array, items: {type: string}, description: What this node's configuration lets you do.}
        groups: {type: array, items: {type: string}, description: As your issuer says.}
        proposal: {type: string, description: "The one that pays for what you ask; none is your personal account."}
        proposals: {type: array, items: {type: string}, description: Those that you can choose to pay.}
        manages: {type: array, items: {type: string}, description: The proposals of which you are a manager.}
        alternates: {type: array, items: {type: string, format: uri}, description: The nodes at which you may continue with your token when this one is unreachable.}
        links: {type: object, additionalProperties: {type: string, format: uri}}
