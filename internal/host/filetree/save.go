package filetree

// save returns the entries that differ from the source.
func (f *folder) save() (map[string]*entry, error) {
	names, err := f.touchedNames()
	if err != nil {
		return nil, err
	}
	children := map[string]*entry{}
	for _, name := range names {
		e, differs, err := f.saveEntry(name)
		if err != nil {
			return nil, err
		}
		if differs {
			children[name] = e
		}
	}
	return children, nil
}

func (f *folder) saveEntry(name string) (_ *entry, differs bool, _ error) {
	info, err := lookUp(f.visible, name)
	if err != nil || f.isLeftOut(info) {
		return nil, false, err
	}
	e, err := f.readVisible(info)
	if err != nil {
		return nil, false, err
	}
	if e.isFolder() {
		inner, err := f.open(name)
		if err != nil {
			return nil, true, unlessGone(err)
		}
		defer inner.close()
		if e.children, err = inner.save(); err != nil || len(e.children) > 0 {
			return e, true, err
		}
	}
	original, err := f.readSource(name)
	return e, !e.equals(original), err
}
