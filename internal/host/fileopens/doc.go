// Package fileopens counts how often any process opens some files. It counts nothing outside Linux.
package fileopens
