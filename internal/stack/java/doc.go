// Package java installs the servers that run on Java. It finds a Java runtime and downloads the jars once for each
// user. It also keeps a class data archive, without which a start takes two to three times as long.
package java
