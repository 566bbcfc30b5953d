package main

// A summed record has a checksum, by which the answers of the readers are compared.
type summed interface{ sum() int }

// Three is what a typical request needs of a record.
type Three struct {
	Name, Group string
	Number      int
}

// Last has the text that is stored behind all lists.
type Last struct {
	Name, Note string
	Number     int
}

type Airport struct {
	Key, Iata, Name, City, Subd, Group, Tz, Lid, Note string
	Number                                            int
	Lat, Lon                                          float64
}

type City struct {
	Key, Name, Group, Timezone, Admin1code, Note string
	Number                                       int
	Latitude, Longitude                          float64
	Alternatenames                               []string
}

type Feature struct {
	Key, Group, Description, Name, Note string
	Number                              int
	SpecURL                             []string `json:"spec_url"`
	Tags                                []string
	Status                              *Status
	Support                             []Support
}

type Status struct {
	Deprecated, Experimental bool
	StandardTrack            bool `json:"standard_track"`
}

type Support struct {
	Browser         string
	Supported       bool
	VersionAdded    string   `json:"version_added,omitempty"`
	VersionRemoved  string   `json:"version_removed,omitempty"`
	VersionLast     string   `json:"version_last,omitempty"`
	Partial         *bool    `json:"partial_implementation,omitempty"`
	Prefix          string   `json:"prefix,omitempty"`
	AlternativeName string   `json:"alternative_name,omitempty"`
	Flags           []Flag   `json:"flags,omitempty"`
	ImplURL         []string `json:"impl_url,omitempty"`
	Notes           []string `json:"notes,omitempty"`
}

type Flag struct {
	Type, Name string
	ValueToSet string `json:"value_to_set"`
}

func (r Three) sum() int   { return len(r.Name) + len(r.Group) + r.Number }
func (r Last) sum() int    { return len(r.Name) + len(r.Note) + r.Number }
func (r Airport) sum() int { return len(r.Name) + len(r.Note) + r.Number + int(r.Lat) }
func (r City) sum() int    { return len(r.Name) + len(r.Note) + r.Number + len(r.Alternatenames) }
func (r Feature) sum() int { return len(r.Name) + len(r.Note) + r.Number + len(r.Support) }
