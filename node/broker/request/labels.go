package request

import "starling/api/ivoa"

// Labels are those of a task, by which its session is found.
func Labels(e ivoa.Executable) map[string]string {
	if task, ok := e.(*ivoa.Task); ok {
		return task.Labels
	}
	return nil
}
