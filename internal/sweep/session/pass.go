package session

// sharedPass is what the manifest's requests have shown. Its type belongs to a package that imports this one.
type sharedPass struct{ result any }

// SharePass lets all later runs use the first one's pass through the requests. They must have the same target, with the same code.
func (s *Session) SharePass() { s.pass = &sharedPass{} }

// PlayOnce returns the result of play. After [Session.SharePass], it calls play only until that has succeeded.
func (s *Session) PlayOnce[T any](play func() (T, error)) (T, error) {
	if s.pass == nil {
		return play()
	}
	if earlier, isPlayed := s.pass.result.(T); isPlayed {
		return earlier, nil
	}
	result, err := play()
	if err == nil {
		s.pass.result = result
	}
	return result, err
}
