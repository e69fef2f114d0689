<!-- Publishes the cubes in data/ as products, with DataLink and SODA. -->
<resource schema="sky">
  <meta name="title">Cubes</meta>
  <meta name="description">Cubes for tests.</meta>
  <meta name="creationDate">2026-01-01T00:00:00Z</meta>

  <table id="cubes" onDisk="True" mixin="//products#table"/>

  <data id="import">
    <sources pattern="data/*.fits"/>
    <fitsProdGrammar>
      <rowfilter procDef="//products#define">
        <bind key="table">"sky.cubes"</bind>
      </rowfilter>
    </fitsProdGrammar>
    <make table="cubes"/>
  </data>

  <service id="dl" allowed="dlmeta,dlget,dlasync">
    <meta name="title">Links and cutouts</meta>
    <datalinkCore>
      <descriptorGenerator procDef="//soda#fits_genDesc"/>
      <FEED source="//soda#fits_standardDLFuncs" spectralAxis="3"/>
    </datalinkCore>
  </service>

  <service id="jobs" allowed="dlmeta,dlasync">
    <meta name="title">Links, and cutouts by jobs only</meta>
    <datalinkCore>
      <descriptorGenerator procDef="//soda#fits_genDesc"/>
      <FEED source="//soda#fits_standardDLFuncs" spectralAxis="3"/>
    </datalinkCore>
  </service>
</resource>
