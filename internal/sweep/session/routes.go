package session

import "github.com/outboxtest/outboxtest/internal/sweep"

// KeepRoutes spares the next run the pass through the requests, which init has just made.
func (s *Session) KeepRoutes(routes sweep.Routes) { s.watchedRoutes = &routes }

// TakeRoutes returns what [Session.KeepRoutes] has got, only once, or else nil.
func (s *Session) TakeRoutes() *sweep.Routes {
	routes := s.watchedRoutes
	s.watchedRoutes = nil
	return routes
}
