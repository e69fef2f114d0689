package despatch

// KindSIF is what an executor registers among its kinds whose containers can have images for
// Apptainer: their locations may be oras://, library:// and https:// URLs, and file:// URLs in
// the volume /starling-image or in Registration.ImageDirectories.
const KindSIF = "urn:starling:executable:sif-1.0"
