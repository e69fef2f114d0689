package linktest

import (
	"fmt"
	"net/http"
	"net/url"
	"strconv"
)

// forbidden is where a job says that its result is. It is served below the job instead.
const forbidden = "/datalinkuws/results/result"

// job makes a part. It keeps the parameters with which it was created, and ignores later ones.
type job struct {
	parameters url.Values
	phase      string
}

// job answers at /async and below it, where names follow.
func (a *Archive) job(w http.ResponseWriter, r *http.Request, names []string) {
	if err := r.ParseForm(); err != nil {
		http.Error(w, "UsageError: "+err.Error(), http.StatusUnprocessableEntity)
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(names) == 0 {
		a.jobs = append(a.jobs, &job{r.Form, "PENDING"})
		http.Redirect(w, r, "/async/"+strconv.Itoa(len(a.jobs)-1), http.StatusSeeOther)
		return
	}
	n, err := strconv.Atoi(names[0])
	if err != nil || n < 0 || n >= len(a.jobs) {
		http.NotFound(w, r)
		return
	}
	j := a.jobs[n]
	if r.Method == http.MethodPost {
		if r.FormValue("PHASE") == "RUN" {
			j.phase = "QUEUED"
		}
		http.Redirect(w, r, "/async/"+names[0], http.StatusSeeOther)
		return
	}
	if len(names) > 1 {
		http.Redirect(w, r, "/sync?"+j.parameters.Encode(), http.StatusSeeOther)
		return
	}
	fmt.Fprintf(w, `<uws:job xmlns:uws="http://www.ivoa.net/xml/UWS/v1.0" xmlns:xlink="http://www.w3.org/1999/xlink"><uws:phase>%s</uws:phase><uws:parameters><uws:parameter id="dlargs">{`, j.phase)
	for name := range j.parameters {
		fmt.Fprintf(w, "'%s': ['%s'], ", escaped(name), escaped(j.parameters.Get(name)))
	}
	fmt.Fprint(w, "}</uws:parameter></uws:parameters><uws:results>")
	switch j.phase {
	case "QUEUED":
		j.phase = "EXECUTING"
	case "EXECUTING":
		j.phase = "ERROR" // without a reason
		part, err := partOf(j.parameters)
		if cube := a.Cubes[j.parameters.Get("ID")]; err == nil && cube != nil && cube.Cut(part) != nil {
			j.phase = "COMPLETED"
		}
	case "COMPLETED":
		fmt.Fprintf(w, `<uws:result id="result" xlink:href="%s"/>`, escaped("http://"+r.Host+forbidden))
	}
	fmt.Fprint(w, "</uws:results></uws:job>")
}
