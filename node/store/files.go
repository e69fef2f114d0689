package store

import (
	"bytes"

	"starling/api/despatch"
	"starling/federation/identity"
)

// FileKey tells a session's files apart: by what they are and by their name.
func FileKey(f despatch.File) string {
	role := f.Role
	if role == despatch.RoleOutput { // as where nothing is said
		role = ""
	}
	return role + "\x00" + f.Name
}

// PutFile stores a file of an attempt, or what is newly known of one. Files have
// rows of their own: an attempt may have thousands, and changes often.
func (tx sessionRows) PutFile(ref identity.UUID, f despatch.File) error {
	return tx.put(bucketFiles, append(ref[:len(ref):len(ref)], FileKey(f)...), f)
}

// LastFiles calls visit with the files of a session's last attempt, each once, until it
// returns false. Earlier programs have stored them under the session's own UUID.
func (tx sessionRows) LastFiles(s *Session, visit func(despatch.File) (more bool)) error {
	seen, more := map[string]bool{}, true
	once := func(f despatch.File) bool {
		if key := FileKey(f); !seen[key] {
			seen[key] = true
			more = visit(f)
		}
		return more
	}
	if err := tx.Files(s.Attempt.Ref, once); err != nil || !more {
		return err
	}
	return tx.Files(s.ID, once)
}

// Files calls visit with the files of an attempt, by role and name, until it
// returns false.
func (tx sessionRows) Files(ref identity.UUID, visit func(despatch.File) (more bool)) error {
	cursor := tx.Bucket(bucketFiles).Cursor()
	for key, _ := cursor.Seek(ref[:]); bytes.HasPrefix(key, ref[:]); key, _ = cursor.Next() {
		var f despatch.File
		if _, err := tx.get(bucketFiles, key, &f); err != nil {
			return err
		}
		if !visit(f) {
			return nil
		}
	}
	return nil
}

// File reads a file of an attempt by its role and name; without a name, the first of the role.
func (tx sessionRows) File(ref identity.UUID, wanted despatch.File) (f despatch.File, found bool, err error) {
	key := append(ref[:len(ref):len(ref)], FileKey(wanted)...)
	if wanted.Name == "" {
		first, _ := tx.Bucket(bucketFiles).Cursor().Seek(key)
		if !bytes.HasPrefix(first, key) {
			return f, false, nil
		}
		key = first
	}
	found, err = tx.get(bucketFiles, key, &f)
	return f, found, err
}

// DeleteFiles forgets the files that an earlier program has stored under a session's UUID.
func (tx sessionRows) DeleteFiles(session identity.UUID) error {
	return tx.Bucket(bucketFiles).DeleteAll(session[:])
}
