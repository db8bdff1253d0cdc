package outer

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// systemFolderPattern matches the folders in which the container needs its own files.
var systemFolderPattern = lazyregexp.New(`^/((bin|dev|etc|lib\w*|proc|sbin|sys|usr)(/.*)?|run|var)?$`)

// sharedFolders returns the repository around the working directory, and that around each path among the arguments. None lies in another.
func sharedFolders(workDir string, args []string) []string {
	folders := []string{repositoryAround(workDir)}
	if end := slices.Index(args, "--"); end >= 0 && slices.Contains(args, "--record") { // the host runs that command
		args = args[:end]
	}
	for _, arg := range args {
		if flag, value, hasValue := strings.Cut(arg, "="); hasValue && strings.HasPrefix(flag, "--") {
			arg = value
		}
		if folder := folderOf(workDir, arg); folder != "" && !systemFolderPattern.MatchString(folder) {
			folders = append(folders, repositoryAround(folder))
		}
	}
	slices.Sort(folders)
	folders = slices.Compact(folders)
	return slices.DeleteFunc(slices.Clone(folders), func(folder string) bool {
		return slices.ContainsFunc(folders, func(outer string) bool { return strings.HasPrefix(folder, outer+"/") })
	})
}

// folderOf returns the nearest folder that exists, or "" for a word that cannot lead out of the working directory.
func folderOf(workDir, word string) string {
	if !filepath.IsAbs(word) && !strings.HasPrefix(word, "..") {
		return ""
	}
	folder := filepath.Clean(word)
	if !filepath.IsAbs(folder) {
		folder = filepath.Join(workDir, folder)
	}
	for {
		if info, err := os.Stat(folder); err == nil && info.IsDir() || folder == filepath.Dir(folder) {
			return folder
		}
		folder = filepath.Dir(folder)
	}
}

// repositoryAround returns the folder itself if it is in none. A repository of dotfiles would share the whole home.
func repositoryAround(folder string) string {
	home, _ := os.UserHomeDir() // it may be unknown
	for at := folder; at != home && at != filepath.Dir(at); at = filepath.Dir(at) {
		if _, err := os.Lstat(filepath.Join(at, ".git")); err == nil {
			return at
		}
	}
	return folder
}

// firstEntriesOf returns a path in each folder that is not empty. An engine in a virtual machine shows a folder that it does not share as
// empty, and reports no error.
func firstEntriesOf(folders []string) (paths []string) {
	for _, folder := range folders {
		entries, _ := os.ReadDir(folder) // the command reports a folder that it cannot read
		var oldest os.FileInfo
		for _, entry := range entries { // a new file may be a temporary one
			if info, err := entry.Info(); err == nil && (oldest == nil || info.ModTime().Before(oldest.ModTime())) {
				oldest = info
			}
		}
		if oldest != nil {
			paths = append(paths, filepath.Join(folder, oldest.Name()))
		}
	}
	return paths
}
