url: s3://acme-data/airports
image: registry.example.com/hollowcast:1
reader:
  enabled: false
producer:
  enabled: true
  serviceAccount: importer
  config:
    message: Nightly import
    source:
      files: ["Airport=/data/*.csv", "Runway=/data/runways.jsonl.gz"]
      key: ["Airport=icao", "Runway=airport,name"]
      marker: _SUCCESS
      delimiter: ";"
      decimal_comma: true
      encoding: windows-1252
      skip_lines: 2
      no_quotes: false
      names: []
      comment: "#"
      skip_footer: 1
      short_rows: true
      all_rows: true
      escapes: false
      duplicates: last
      sheet: ""
      sheets: []
      allow_zero_formulas: false
      quoted_escapes: false
      inline_comments: false
      thousands: false
      mask_host_bits: false
      omit: []
      include: []
      fill: []
      records: ""
      records_key: ""
      parent_fields: []
      json_nulls: []
      keep_hidden_dates: false
      columns: ["Airport=elevation=Float64"]
      new_type: true
      no_key: false
      widen: false
      on_change: true
    checks:
      min_count: ["Airport=20000"]
      max_shrink: ["10%"]
      no_dangling: false
      allow_shrink: false
      require: ["lat>=-90", "Airport:name!=null"]
      max_removed: ["10%"]
      max_field_change: ["elevation=20%"]
      unique: ["icao"]
      no_overlap: ["iata,opened,closed:exclusive"]
    rollout: { plan: "10%:20m,100%", checks: [] }
    retention: { versions: 100, max_age: 30d }
  volumes:
    - name: data
      persistentVolumeClaim: { claimName: airports }
  volumeMounts:
    - { name: data, mountPath: /data, readOnly: true }
  pod:
    securityContext: { fsGroup: 65532 }
