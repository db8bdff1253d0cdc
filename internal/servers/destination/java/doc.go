// Package java installs the servers that run on Java. It finds a Java runtime and downloads the jars once for each
// user. It also caches a class data archive for each server. Without that archive, the server takes two to three
// times as long to start.
package java
